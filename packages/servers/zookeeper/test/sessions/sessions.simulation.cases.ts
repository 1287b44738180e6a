import { simulate } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite } from "../../simulation/zookeeper.suite.ts";

// For more worlds, run `npm run simulate -- zookeeper`.
// Serial, because another test counts the connections in memory.
test.serial(
  "sessions that move between servers never go back, and watches fire first, in 2 worlds",
  async (t) => {
    for (let seed = 1; seed <= depth(2); seed++) {
      const report = await simulate({ ...suite, seed });
      t.true(report.ok, report.story);
    }
  },
);
