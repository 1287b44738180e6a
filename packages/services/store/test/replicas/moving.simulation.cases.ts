// Callers, watches and leases while the replicas of a shard move.

import { calmRaft } from "@coterie/raft/test/calm-raft";
import { World } from "@coterie/simulation";
import { sleep } from "@coterie/simulation/test/waiting";
import test from "ava";
import { createStore } from "../../src/index.ts";

const idsOf = (digits) => [...digits].map((digit) => `n${digit}`);

/** One shard on the nodes `first`, such as "123". `own` has the options of single nodes. */
async function shardOn(first, nodes, own = {}) {
  const voters = idsOf(first);
  let planned = voters;
  const members = () => planned.map((id) => ({ id }));
  const start = async (host) =>
    Object.assign(await createStore(host, { log: calmRaft, voters, members, ...own[host.id] }), { host });
  const world = new World({ seed: "moving", nodes, start, network: { delay: { minMs: 8, meanMs: 4 } } });
  await world.runFor(1_000);
  await world.call("n1", (store) => store.put("key", "old"));
  const replica = (id) => world.node(id).base.all[0];
  const plan = (digits) => (planned = idsOf(digits));
  const until = async (isDone) => {
    for (let i = 0; i < 300 && !isDone(); i++) await world.runFor(100);
    if (!isDone()) throw new Error(`Still false: ${isDone}`);
  };
  const arrived = () => until(() => String(replica(planned[0]).log?.status().voters) === String(planned));
  const moveTo = async (digits) => {
    plan(digits);
    await arrived();
    await world.runFor(1_000);
  };
  return { world, replica, plan, until, arrived, moveTo };
}

const withCopy = { votes: false, members: undefined };
const withoutCopy = { ...withCopy, folder: "unused" };

for (const [from, to, own] of [
  ["1", "2", { n4: withCopy, n5: withoutCopy }],
  ["123", "234", {}],
])
  test(`no call fails or waits, and watches and leases go on, while a busy shard moves from ${from} to ${to} [slow]`, async (t) => {
    const { world, plan, arrived, replica } = await shardOn(from, 5, own);
    plan(to);
    await world.runFor(4_800);
    const [errors, written, seen, leases] = [[], [], {}, []];
    let isBusy = true;
    const revision = await world.call("n1", (store) => store.put("key", "old"));
    for (const id of world.ids) {
      seen[id] = [];
      leases.push(await world.call(id, (store) => store.lease({ ttlMs: 3_000 })));
      world.on(id, async (store) => {
        for await (const change of store.watch("key", { from: revision + 1 })) seen[id].push(change.revision);
      });
      world.on(id, async (store) => {
        while (isBusy && errors.length === 0)
          try {
            const since = store.host.clock.now();
            const revision = await store.put("key", id);
            written.push(revision);
            if ((await store.get("key")).revision < revision) errors.push(`${id} has read an old value`);
            if (store.host.clock.now() - since > 900) errors.push(`${id} has waited`);
            await sleep(store.host, 10);
          } catch (error) {
            errors.push(`${id}: ${error.message}`);
          }
      });
    }
    await arrived();
    await world.runFor(700);
    isBusy = false;
    await world.runFor(11_000);
    t.deepEqual([errors, world.failures, replica("n1").local], [[], [], undefined]);
    t.true(written.length > 50 && leases.every(({ lost }) => !lost.aborted));
    written.sort((a, b) => a - b);
    for (const id of world.ids) t.deepEqual(seen[id], written, id);
  });

for (const [who, options] of [
  ["a node", {}],
  ["a node without a vote", { votes: false, folder: "unused" }],
])
  test(`${who} that was cut off while a shard moved finds it again`, async (t) => {
    const { world, moveTo, replica } = await shardOn("1", 3, { n3: options });
    await world.runFor(6_000);
    const heal = world.partition(["n1", "n2"], ["n3"]);
    await moveTo("2");
    t.deepEqual([replica("n3").voters, replica("n3").status().leader], [["n1"], null]);
    heal();
    t.like(await world.call("n3", (store) => store.get("key", { timeoutMs: 3_000 })), { value: "old" });
  });

for (const to of ["124", "456"])
  test(`the first calls of a node that was down while its shard moved to ${to} do not wait for its replica`, async (t) => {
    const { world, moveTo, until, replica } = await shardOn("123", 6);
    world.crash("n3");
    await moveTo(to);
    await world.call("n4", (store) => store.put("key", "new"));
    world.start("n3");
    await until(() => world.node("n3"));
    t.true(replica("n3").voters.includes("n3"));
    const wait = { timeoutMs: 3_000 };
    const calls = (store) => Promise.all([store.get("key", wait), store.put("other", "", wait)]);
    t.like((await world.call("n3", calls))[0], { value: "new" });
  });

test("a replica that is removed without notice passes on its reads, ends its writes and wakes its watches", async (t) => {
  const { world, moveTo } = await shardOn("123", 4);
  const endings = {};
  const heal = world.partition(["n1", "n2", "n4"], ["n3"]);
  world.on("n3", async (store) => {
    const wait = { timeoutMs: 100_000 };
    store.get("key", wait).then(({ value }) => (endings.read = value));
    store.put("other", "", wait).catch(({ mayCommit }) => (endings.mayCommit = mayCommit));
    for await (const { entry } of store.watch("key")) endings.watched = entry.value;
  });
  await moveTo("124");
  await world.call("n4", (store) => store.put("key", "new"));
  heal();
  await world.runFor(4_000);
  t.deepEqual(endings, { read: "new", mayCommit: true, watched: "new" });
});

test("a write without a majority times out without effect", async (t) => {
  const { world } = await shardOn("12", 2);
  world.crash("n2");
  await world.runFor(5_000);
  const error = await world.call("n1", (store) => store.put("key", "", { timeoutMs: 700 }).catch((e) => e));
  t.like(error, { code: "RAFT_TIMEOUT", mayCommit: false });
  t.regex(error.message, /^A proposal in group ".+" was not answered within 700 ms/);
});

test("a move does not wait for a lost node that is no longer planned", async (t) => {
  const { world, plan, moveTo, replica } = await shardOn("1", 3);
  world.crash("n2");
  plan("2");
  await world.runFor(9_000);
  t.deepEqual(replica("n1").log.status().learners, ["n2"]);
  await moveTo("3");
});

test("calls time out if no node that answers has the shard", async (t) => {
  const { world } = await shardOn("1", 2);
  await world.call("n1", ({ base }) => {
    base.all[0].log.status = () => ({ voters: [], learners: [], leader: null });
  });
  await world.runFor(1_000);
  const wait = { timeoutMs: 1_050 };
  for (const call of [(store) => store.get("key", wait), (store) => store.put("key", "", wait)])
    t.like(await world.call("n2", call).catch((error) => error), { code: "LOG_TIMEOUT", mayCommit: false });
});

test("a leader that must leave goes on serving while the only voter that stays is down", async (t) => {
  const { world, plan, replica } = await shardOn("123", 5);
  const { leader, voters } = replica("n1").log.status();
  const staying = voters.find((id) => id !== leader);
  world.crash(staying);
  plan(`${staying[1]}45`);
  await world.runFor(5_000);
  for (let i = 0; i < 20; i++) {
    await t.notThrowsAsync(world.call(leader, (store) => store.put("key", "", { timeoutMs: 500 })));
    await world.runFor(300);
  }
});
