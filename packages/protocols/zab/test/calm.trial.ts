import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../simulation/zab-calm.suite.ts";

for (let seed = 1; seed <= 8; seed++)
  test.serial(`world ${seed} of ${suite.name} has no violation`, async (t) => {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
  });
