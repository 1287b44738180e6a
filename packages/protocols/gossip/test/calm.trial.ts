import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite as members } from "../simulation/gossip-calm.suite.ts";
import { suite as map } from "../simulation/gossip-map-calm.suite.ts";

for (const suite of [members, map])
  for (let seed = 1; seed <= 4; seed++)
    test.serial(`world ${seed} of ${suite.name} has no violation`, async (t) => {
      const report = await simulate({ ...suite, seed });
      t.true(report.ok, report.story);
    });
