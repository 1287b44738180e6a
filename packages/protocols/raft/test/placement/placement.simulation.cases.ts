import { scene } from "@coterie/consensus-suites/test/placement-scene";
import { quickStories, tell } from "@coterie/consensus-suites/test/placement-stories";
import test from "ava";
import { createRaft, createRaftGroups } from "../../src/index.ts";

const raft = { create: createRaft, createGroups: createRaftGroups };

tell(raft, quickStories, 25_000);

test.serial("placement: the highest priority leads again only after its links have recovered", async (t) => {
  const s = await scene(raft, {
    options: { priorities: { n1: 1 }, heartbeatIntervalMs: 400, electionTimeoutMs: 2_000 },
  });
  s.links("n1", { rttMs: 800 });
  await s.world.runFor(100_000);
  t.is(s.leaders.length, 1);
  s.links("n1", {});
  await s.world.runFor(10_000);
  t.deepEqual(s.leaders.slice(1), ["n1"]);
});

test.serial("placement: a node that was drained rests for a minute", async (t) => {
  const s = await scene(raft, { options: { witness: "n3", heartbeatIntervalMs: 400 } });
  s.links("n2", { rttMs: 100 });
  await s.world.call("n1", ([member]) => member.transferLeadership("n2"));
  await s.world.runFor(60_000);
  t.deepEqual(s.leaders, ["n2"]);
  await s.world.runFor(15_000);
  t.deepEqual(s.leaders, ["n2", "n1"]);
});

test.serial("placement: a quiet group can be transferred over links of 1,500 ms", async (t) => {
  const s = await scene(raft, { groups: 1 });
  for (const id of s.world.ids) s.links(id, { rttMs: 1_500 });
  await s.world.runFor(15_000);
  await s.world.call("n1", ([member]) => member.transferLeadership("n3"));
  t.deepEqual(s.leaders, ["n3"]);
});

const off = { leaderPlacement: false };
for (const [where, settings] of Object.entries({
  "a group": { options: off },
  "one of many groups": { groups: 1, options: off },
  "all groups of a host": { groups: 1, timing: off },
}))
  test.serial(`placement: can be switched off for ${where} [slow]`, async (t) => {
    const s = await scene(raft, settings);
    s.links("n1", { rttMs: 800 });
    t.false(await s.isReplaced());
  });
