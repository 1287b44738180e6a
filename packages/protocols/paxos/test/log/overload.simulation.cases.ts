import { burst, kinds, linkOf, loadedGroup } from "@coterie/consensus-suites/test/loaded-group";
import { SendWindow } from "@coterie/log-engine/internal";
import { createRaft } from "@coterie/raft";
import { calmNetwork } from "@coterie/simulation";
import test from "ava";
import { createPaxos } from "../../src/index.ts";

const work = (length) => new Uint8Array(length).fill(7, 1);
const many = (length, act) => Array.from({ length }, act);

// Each limit allows 12.5 commands a second.
for (const [limit, create, limits, { timeoutMs, hasSession } = {}] of [
  ["the link", createRaft, { mbit: 1 }],
  ["the link, with a short timeout", createPaxos, { mbit: 1 }, { timeoutMs: 2_000 }],
  ["the disk", createPaxos, { diskBytesPerMs: 125 }],
  ["the CPU, through a session", createRaft, { applyMs: 80 }, { hasSession: true }],
])
  test(`a group keeps working during a burst, and recovers, if the limit is ${limit} [slow]`, async (t) => {
    const group = await loadedGroup(create, limits);
    const { world, leader } = group;
    const session = hasSession && (await world.call(leader, (node) => node.openSession()));
    const write = (node) => (session || node).propose(work(10_000), { timeoutMs });
    const seen = await burst(group, [leader], 12.5, write);
    t.true(seen.used >= 0.8 && seen.afterMs < 300 && seen.renewalMs < 4_000, JSON.stringify(seen));
    const { proposals_refused_total } = world.node(leader).metrics();
    t.true(proposals_refused_total > 1_000 && proposals_refused_total === seen.errors.BusyError);
  });

test("refused and abandoned commands have no effect, and only a renewal overtakes", async (t) => {
  const { world, leader, begin } = await loadedGroup(createPaxos, { mbit: 1 });
  const propose = (command, options) => begin(leader, (node) => node.propose(command, options));
  const writes = begin(leader, (node) => Promise.all(many(60, () => node.propose(work(10_000)))));
  await world.runFor(2_500);
  const [abort, caller] = [new AbortController(), { isAborted: false }];
  const failed = [{ timeoutMs: 1_000 }, { signal: abort.signal }, { caller }].map((wait) =>
    propose(work(1), wait),
  );
  const [release, renewal] = [kinds.release, kinds.renewal].map((kind) => propose(Uint8Array.of(kind)));
  await world.runFor(1_010);
  t.like(failed[0].error, { code: "PAXOS_BUSY", mayCommit: false });
  world.on(leader, () => abort.abort());
  caller.isAborted = true;
  await world.runFor(5_000);
  t.true(failed.every(({ error }) => error));
  t.deepEqual(
    writes.value,
    writes.value.toSorted((a, b) => a - b),
  );
  t.true(renewal.value < 55);
  t.is(release.value, 63, "the first command, the writes, the renewal and the release");
});

for (const [what, limits, count, length] of [
  ["that needs nearly all of its time", { mbit: 1 }, 110, 10_000],
  ["on a long link", { rttMs: 800 }, 500, 10_000],
  ["of one large command", { mbit: 1 }, 1, 900_000],
])
  test(`a burst ${what} is not refused [slow]`, async (t) => {
    const { world, leader } = await loadedGroup(createRaft, limits);
    await t.notThrowsAsync(
      world.call(leader, (node) => Promise.all(many(count, () => node.propose(work(length))))),
    );
  });

for (const [what, happen] of Object.entries({
  "the leader fails": ({ world, leader }) => world.crash(leader),
  "the leader pauses": ({ world, leader }) => {
    world.pause(leader);
    world.at(world.now + 3_000, () => world.resume(leader));
  },
  "the links become long": ({ world }) =>
    world.network.remodel(world.ids, { ...calmNetwork, ...linkOf({ rttMs: 600 }) }),
}))
  test(`a steady load is not refused when ${what} [slow]`, async (t) => {
    const group = await loadedGroup(createRaft);
    const load = (ms) => group.steadily([group.follower], 25, ms, (node) => node.propose(work(10_000)));
    await load(200);
    happen(group);
    const calls = await load(8_000);
    await group.world.runFor(1_500);
    t.true(calls.every(({ value }) => value));
  });

const change = ({ world }, link) => world.network.remodel(world.ids, { ...calmNetwork, ...linkOf(link) });

test("a light load on a fast link earns no window that blocks the link once it is narrow [slow]", async (t) => {
  const group = await loadedGroup(createRaft, { rttMs: 0.2 });
  const { world, leader, begin, steadily } = group;
  const write = (node) => node.propose(work(10_000));
  await steadily([leader], 20, 500, write);
  change(group, { mbit: 1 });
  const calls = many(200, () => begin(leader, write));
  await steadily([leader], 30, 7_000, write);
  const later = await steadily([leader], 30, 3_000, write);
  await world.runFor(3_000);
  t.is(calls.filter(({ error }) => error?.mayCommit).length, 0);
  t.true(later.filter(({ value }) => value).length >= 10);
});

test("one delay shrinks a window only once", (t) => {
  const window = new SendWindow();
  window.complete(window.send(10_000, 0), 800);
  const flights = many(30, () => window.send(10_000, 1_000));
  window.complete(flights.shift(), 1_800);
  for (const flight of flights) window.complete(flight, 3_400);
  t.true(window.size > 125_000, `${window.size}`);
});
