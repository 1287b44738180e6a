import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../simulation/dht-absences.suite.ts";

for (let seed = 1; seed <= 10; seed++)
  test.serial(`world ${seed} of ${suite.name} has no violation`, async (t) => {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
  });
