import { noteLeftShard } from "@coterie/log-engine/internal";
import { calmRaft } from "@coterie/raft/test/calm-raft";
import { World } from "@coterie/simulation";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { createStore } from "../../src/index.ts";
import { run } from "../support/run.ts";

test("a store grows from one first voter to three replicas, and nodes without a vote follow it to other nodes", async (t) => {
  const folder = temporaryFolder(t);
  let members = ["n1"];
  const options = { log: calmRaft, voters: ["n1"], groups: 2 };
  const voting = { replicas: 3, members: () => members.map((id) => ({ id })) };
  // n5 keeps a copy of the store, and n6 asks members for each key.
  const own = { n5: { votes: false }, n6: { votes: false, folder } };
  const start = (host) => createStore(host, { ...options, ...(own[host.id] ?? voting) });
  const world = new World({ seed: 3, nodes: 6, start });
  const held = (id) => world.node(id).metrics().store_groups_held;
  const moveTo = async (ids) => {
    members = ids;
    for (let i = 0; i < 60 && !ids.every((id) => held(id) === 2); i++) await world.runFor(500);
    t.deepEqual(ids.map(held), [2, 2, 2]);
    await world.runFor(3_000);
  };
  await world.runFor(1_000);
  await run(world, (store) => store.put("key", "kept"));
  await moveTo(["n1", "n2", "n3"]);
  await moveTo(["n2", "n3", "n4"]);
  world.crash("n1");
  for (const id of ["n5", "n6"]) {
    t.is((await run(world, (store) => store.get("key"), id)).value, "kept");
    world.crash(id);
    world.start(id);
    await world.until(() => world.node(id) !== undefined, 5_000);
    t.is((await run(world, (store) => store.get("key"), id)).value, "kept");
  }
  t.deepEqual(world.failures, []);
});

for (const [where, after, seenByN3] of [
  ["to nodes that it does not know", ["n4", "n5", "n6"]],
  ["away from it", ["n1", "n2", "n4"]],
  ["away from it against its own plan", ["n1", "n2"], ["n2", "n3"]],
])
  test(`a node that was down while a shard moved ${where} reads the current keys`, async (t) => {
    const voters = ["n1", "n2", "n3"];
    let members = voters;
    const start = (host) =>
      createStore(host, {
        log: calmRaft,
        voters,
        replicas: after.length,
        members: () => ((host.id === "n3" && seenByN3) || members).map((id) => ({ id })),
      });
    const world = new World({ seed: 3, nodes: 6, start });
    await world.runFor(1_000);
    await run(world, (store) => store.put("key", "old"), "n3");
    world.crash("n3");
    members = after;
    await world.runFor(40_000);
    await run(world, (store) => store.put("key", "new"), after[0]);
    world.start("n3");
    await world.runFor(10_000);
    t.is((await run(world, (store) => store.get("key"), "n3")).value, "new");
    if (!seenByN3) t.is(world.node("n3").metrics().store_groups_held, 0);
    t.deepEqual(world.failures, []);
  });

// A first voter that has deleted its replica looks like a new node. With the first voters, it would begin a second store.
test("a first voter that has left a shard does not begin it again", async (t) => {
  let members = ["n1"];
  const options = {
    log: calmRaft,
    voters: ["n1"],
    replicas: 1,
    members: () => members.map((id) => ({ id })),
  };
  const world = new World({ seed: 3, nodes: 2, start: (host) => createStore(host, options) });
  const holders = () => world.ids.filter((id) => world.node(id).metrics().store_groups_held === 1);
  await world.runFor(1_000);
  await run(world, (store) => store.put("key", "kept"));
  for (const id of ["n2", "n1"]) {
    members = [id];
    await world.runFor(15_000);
    world.crash("n1");
    world.start("n1");
    await world.runFor(3_000);
    t.deepEqual([holders(), (await run(world, (store) => store.get("key")))?.value], [[id], "kept"]);
  }
  t.deepEqual(world.failures, []);
});

test("a first voter with an empty log starts after a crash between its note of leaving and the deletion", async (t) => {
  const start = (host) => createStore(host, { log: calmRaft, voters: ["n1", "n2"], groups: 2 });
  const world = new World({ seed: 3, nodes: 1, start: async (host) => ({ host, store: await start(host) }) });
  await world.runFor(1_000);
  await world.call("n1", ({ host }) => noteLeftShard(host, "store-1"));
  world.crash("n1");
  world.start("n1");
  await world.runFor(1_000);
  t.deepEqual([world.failures, world.node("n1").store.metrics().store_groups_held], [[], 2]);
});

test("a node that gets a shard on disk has no state of its own to save [slow]", async (t) => {
  let members = [{ id: "n1" }];
  const log = (host, options) => calmRaft(host, { ...options, snapshotEntries: 4, trailingEntries: 0 });
  const options = { log, voters: ["n1"], groups: 2, replicas: 2, members: () => members };
  const start = (host) => createStore(host, { ...options, folder: "state" });
  using world = new World({ seed: 3, nodes: 2, machines: { stateFiles: {} }, start });
  for (let i = 0; i < 12; i++) await world.call("n1", (store) => store.put(`key ${i}`, "kept"));
  members = [{ id: "n1" }, { id: "n2" }];
  t.true(await world.until(() => world.node("n2")?.metrics().store_groups_held === 2, 30_000));
  await world.runFor(5_000);
  t.notRegex(world.warnings.map(({ text }) => text).join(), /saved its own state/);
});

test("a store answers stale reads before its node has joined", async (t) => {
  const start = (host) => createStore(host, { log: calmRaft, voters: [] });
  const world = new World({ seed: 1, nodes: 1, start });
  await world.runFor(100);
  t.is(await world.call("n1", (store) => store.get("a", { consistency: "stale" })), null);
});
