import { scene } from "@coterie/consensus-suites/test/placement-scene";
import { longStories, tell } from "@coterie/consensus-suites/test/placement-stories";
import test from "ava";
import { createRaft, createRaftGroups } from "../../src/index.ts";

const raft = { create: createRaft, createGroups: createRaftGroups };

tell(raft, longStories, 180_000);

test.serial("a day on healthy, jittery links moves no leader", async (t) => {
  const timing = { heartbeatIntervalMs: 500, electionTimeoutMs: 1_500 };
  const s = await scene(raft, { groups: 1, timing, network: { rttMs: 4, jitterMs: 25, loss: 0.0005 } });
  const terms = s.terms();
  for (const id of s.world.ids) s.disk(id, 1, 10);
  s.write("n2", { pauseMs: 5_000 });
  for (let hour = 0; hour < 24; hour++) {
    t.timeout(120_000);
    await s.world.runFor(3_600_000);
  }
  t.deepEqual(s.handovers(), []);
  t.deepEqual(s.terms(), terms);
  t.true(s.written > 16_000);
});
