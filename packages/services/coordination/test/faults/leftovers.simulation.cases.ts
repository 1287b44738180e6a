import { getEventListeners } from "node:events";
import { createRaft } from "@coterie/raft";
import { collectionSizes, watchTimers } from "@coterie/simulation";
import test from "ava";
import { createCoordination } from "../../src/index.ts";
import { Group } from "../support/group.ts";

const codeOf = (call) =>
  call.then(
    () => "done",
    (error) => error.code ?? error.name,
  );
const untilAborted = ({ signal }) => new Promise((resolve) => signal.addEventListener("abort", resolve));
const nextOf = (iterable) => iterable[Symbol.asyncIterator]().next();

/** One member, `n1`. The other nodes have no vote. */
async function open(rights = false) {
  const group = await Group.open("leftovers", rights, ["n1"]);
  await group.world.runFor(1_000);
  return group;
}

/** Uses locks, barriers, names, caches and watches, which end in different ways. Returns how the calls ended. */
async function use(node, name, signal) {
  const stop = new AbortController();
  const wait = { signal, timeoutMs: 50 };
  const refused = await node.withLock(
    name,
    () =>
      Promise.all([
        codeOf(node.withLock(name, () => {}, wait)),
        codeOf(node.withLock(name, () => {}, { signal, timeoutMs: 0 })),
      ]),
    { signal },
  );
  const failing = codeOf(
    node.lead(name, () => Promise.reject(new RangeError("work")), { signal: stop.signal }),
  );
  const ends = [...refused, await failing, await codeOf(node.barrier(name, 2, wait))];
  const watched = codeOf(nextOf(node.files.watch(`/${name}`, { signal: stop.signal })));
  {
    await using _ = await node.names.register(name, "here", { signal });
    using cache = node.files.cache("/services");
    await cache.read(`/services/${name}`, { signal });
  }
  stop.abort();
  return [...ends, await watched];
}

for (const [role, id] of [
  ["a member", "n1"],
  ["a node without a vote", "n4"],
])
  test(`${role} stores no more after repeated uses than after one use`, async (t) => {
    const group = await open();
    const { world } = group;
    const [node, host] = [world.node(id), world.host(id)];
    const { signal } = new AbortController();
    const sizes = [];
    for (const name of ["a", "b", "c"]) {
      t.false((await group.ask(id, () => use(node, name, signal))).includes("done"));
      await world.runFor(1_000);
      sizes.push(collectionSizes(node, [node.log, host, host.clock]));
    }
    t.deepEqual(sizes[2], sizes[0]);
    t.is(getEventListeners(signal, "abort").length, 0);
  });

for (const [role, id, rights] of [
  ["a member", "n1", false],
  ["a node without a vote", "n4", false],
  ["a client with rights", "n4", true],
])
  test(`closing ${role} ends its calls and its session at once, and the host can open the group again`, async (t) => {
    const group = await open(rights);
    const { world } = group;
    const ended = group.start(id, (node) => {
      const lock = () => node.withLock("lock", untilAborted, { timeoutMs: 50_000 });
      return Promise.all(rights ? [] : [lock(), lock(), nextOf(node.files.watch("/never"))].map(codeOf));
    });
    await world.runFor(200);
    const closed = group.start(id, (node) => node[Symbol.asyncDispose]());
    await world.runFor(500);
    t.true("settled" in closed);
    t.deepEqual(ended.settled, rights ? [] : ["done", "COTERIE_STOPPED", "COTERIE_STOPPED"]);
    const options = { log: createRaft, voters: ["n1"], votes: id === "n1", rights };
    const again = await group.ask(id, () => createCoordination(world.host(id), options));
    await world.runFor(500);
    const { sessions } = await group.ask("n1", (node) => (id === "n1" ? again : node).sessions());
    t.is(sessions.length, 4);
  });

test("the end of a session spares files that only once had the path of its ephemeral files", async (t) => {
  const group = await open();
  await group.ask("n2", async ({ files }) => {
    await files.write("/removed", "", { ephemeral: true });
    await files.remove("/removed");
    const changes = [
      { path: "/refused", content: "", ephemeral: true },
      { path: "/missing", ifRevision: 7 },
    ];
    await files.transaction(changes).catch(() => {});
  });
  for (const path of ["/removed", "/refused"]) await group.ask("n1", ({ files }) => files.write(path, ""));
  await group.ask("n2", (node) => node[Symbol.asyncDispose]());
  await group.world.runFor(4_000);
  t.deepEqual((await group.ask("n1", ({ files }) => files.list("/"))).names, ["refused", "removed"]);
});

test("a barrier with an aborted signal fails, and a passed barrier cancels its timeout", async (t) => {
  const group = await open();
  const aborted = (node) =>
    codeOf(node.barrier("one", 1, { signal: AbortSignal.abort(new RangeError("stop")) }));
  t.is(await group.ask("n2", aborted), "RangeError");
  const { clock } = group.world.host("n2");
  const timers = watchTimers(clock);
  await group.ask("n2", (node) => node.barrier("two", 1, { timeoutMs: 600_000 }));
  t.false([...timers].some(({ at }) => at > clock.now() + 500_000));
});
