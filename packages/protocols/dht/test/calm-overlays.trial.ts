import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite as kademlia } from "../simulation/dht-kademlia-calm.suite.ts";
import { suite as ring } from "../simulation/dht-ring-calm.suite.ts";

for (const suite of [ring, kademlia])
  for (let seed = 1; seed <= 5; seed++)
    test.serial(`world ${seed} of ${suite.name} has no violation`, async (t) => {
      const report = await simulate({ ...suite, seed });
      t.true(report.ok, report.story);
    });
