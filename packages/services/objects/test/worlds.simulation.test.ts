import { simulate } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite } from "../simulation/objects.suite.ts";
import { suite as deployments } from "../simulation/objects-deployments.suite.ts";
import "./faults.simulation.cases.ts";

test.serial(
  "calls are linearizable, and alarms, steps and broadcasts are not lost, despite faults",
  async (t) => {
    for (let seed = 1; seed <= depth(3); seed++) {
      const report = await simulate({ ...suite, seed, twice: seed === 1 });
      t.true(report.ok, report.story);
    }
  },
);

test.serial("nodes that leave, join and upgrade repeat no step", async (t) => {
  const report = await simulate({ ...deployments, seed: 1 });
  t.true(report.ok, report.story);
});
