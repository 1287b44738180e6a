import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite as raft } from "../simulation/shards.suite.ts";
import { suite as life } from "../simulation/shards-life.suite.ts";
import { suite as paxos } from "../simulation/shards-paxos.suite.ts";
import { suite as zab } from "../simulation/shards-zab.suite.ts";

for (const [at, suite] of [raft, paxos, zab].entries())
  test(`${suite.name}: a sharded service survives moves, losses and faults`, async (t) => {
    const report = await simulate({ ...suite, durationMs: 6_000, seed: 6 + at });
    t.true(report.ok, report.story);
  });

test("shards-life: a sharded service keeps serving through an ordinary life [slow]", async (t) => {
  const report = await simulate({ ...life, seed: 1 });
  t.true(report.ok, report.story);
});
