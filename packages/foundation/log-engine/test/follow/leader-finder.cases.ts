import { World } from "@coterie/simulation";
import test from "ava";
import { Registers } from "../../src/contract/registers.ts";
import { followLog, openFollowed } from "../../src/index.ts";
import { createFixedLeaderLog } from "../../src/testing/test-log.ts";

/** Lets n3 follow n2, which does not lead, and make 100 calls. */
async function afterCalls(call, { leaderServes = true } = {}) {
  const world = new World({ seed: "leader-finder", nodes: 3, start: () => ({}) });
  await world.runFor(1);
  const options = () => ({
    group: "g",
    voters: ["n1", "n2"],
    stateMachine: new Registers(),
    commandBytesMax: 1_000,
    journalSegmentBytes: 1,
  });
  const open = leaderServes ? (host) => openFollowed(host, createFixedLeaderLog, options()) : undefined;
  world.on("n1", () => void (open ?? createFixedLeaderLog)(world.host("n1"), options()));
  world.on("n2", () => void openFollowed(world.host("n2"), createFixedLeaderLog, options()));
  await world.runFor(500);
  let seen = null;
  world.on("n3", async () => {
    const host = world.host("n3");
    host.random.float = () => 0;
    const log = followLog(host, { group: "g", members: ["n2", "n1"], stateMachine: new Registers() });
    for (let value = 1; value <= 100; value++) await call(log, value);
    const { moves_total: moves, restored_total: copies } = log.metrics();
    seen = { moves, copies, value: await log.read("x", { consistency: "stale" }) };
  });
  await world.until(() => seen !== null, 60_000);
  return seen;
}

const write = (log, value) => log.propose({ key: "x", value });

test("a follower that writes moves to the leader, without a second copy of the state", async (t) => {
  t.deepEqual(await afterCalls(write), { moves: 1, copies: 1, value: 100 });
});

test("a follower that only reads stays with its member", async (t) => {
  t.like(await afterCalls((log) => log.read("x")), { moves: 0, copies: 1 });
});

test("a follower stays with its member if the leader does not respond to it", async (t) => {
  t.deepEqual(await afterCalls(write, { leaderServes: false }), { moves: 0, copies: 1, value: 100 });
});
