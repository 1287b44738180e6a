import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createStore, StoreOptionError } from "../src/index.ts";
import { heldGroupsOf } from "../src/node/held-groups.ts";
import { run } from "./support/run.ts";

const voters = ["n1", "n2", "n3"];
const versionsOf = (world) => heldGroupsOf(world.node("n1")).map((group) => group.status().requiredVersion);

const majority = { needsAllFounders: false };

/** Only the first nodes ever start. */
async function started(nodes: number, optionsOf = (_id: string) => ({})) {
  const start = (host) => createStore(host, { log: createRaft, voters, ...optionsOf(host.id) });
  const world = new World({ seed: "floor", nodes, start });
  await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
  return world;
}

test("floor: the first writes follow the floor in their order, while a member is down", async (t) => {
  const world = await started(2, () => majority);
  const written = await run(world, (store) =>
    Promise.all([
      store.put("a", "1"),
      store.put("a", "2"),
      store.delete({ prefix: "b" }),
      store.put("a", "3"),
    ]),
  );
  t.deepEqual(written, [2, 3, 0, 4]);
  t.deepEqual(versionsOf(world), [6]);
  t.not(heldGroupsOf(world.node("n1"))[0].state.reserveStart, undefined);
});

test("floor: a write that waits for the first start names the missing voter", async (t) => {
  const world = await started(2);
  const { message } = await run(world, (store) => store.put("a", "1").catch((error) => error));
  t.regex(message, /no answer from n3.*needsAllFounders: false/);
});

test("floor: all shards get theirs while a member is down", async (t) => {
  const world = await started(2, () => ({ groups: 2, ...majority }));
  await world.until(() => versionsOf(world).join() === "7,7", 10_000);
  t.deepEqual(versionsOf(world), [7, 7]);
});

test("floor: a single group with members stays at 6", async (t) => {
  const world = await started(3, () => ({ members: () => voters.map((id) => ({ id })) }));
  await world.runFor(5_000);
  t.deepEqual(versionsOf(world), [6]);
});

test("floor: a running member without shards keeps the first shard at 6, and holds up no write", async (t) => {
  let groups = 1;
  const world = await started(3, () => ({ groups }));
  await world.runFor(3_000);
  groups = 2;
  for (const id of ["n1", "n2"]) {
    world.crash(id);
    world.start(id);
  }
  await world.runFor(1_000);
  await run(world, (store) => store.put("a", "1"));
  await world.runFor(15_000);
  t.deepEqual(versionsOf(world), [6, 7]);
});

test("floor: a restart adds no command", async (t) => {
  const world = await started(3);
  await run(world, (store) => store.put("a", "1"));
  const { leader, lastIndex } = world.node("n1").status();
  const follower = voters.find((id) => id !== leader)!;
  await world.runFor(1_000);
  world.crash(follower);
  world.start(follower);
  await world.runFor(3_000);
  t.is(world.node(leader).status().lastIndex, lastIndex);
});

test("floor: without a majority, a stale read returns, and a write times out without effect", async (t) => {
  const world = await started(1);
  t.is(await run(world, (store) => store.get("a", { consistency: "stale" })), null);
  const error = await t.throwsAsync(run(world, (store) => store.put("a", "1", { timeoutMs: 500 })));
  t.like(error, { name: "TimeoutError", mayCommit: false });
});

test("members without voters and replicas is refused", async (t) => {
  const options = { log: createRaft, voters: [], members: () => voters };
  await t.throwsAsync(createStore({}, options), { instanceOf: StoreOptionError, message: /set replicas/ });
});
