import { simulate } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite } from "../../simulation/broker.suite.ts";

// Serial, because another test counts the connections in memory.
test.serial(
  "under all faults no confirmed message is lost, and no acknowledged one is delivered again",
  async (t) => {
    for (let seed = 1; seed <= depth(2); seed++) {
      const report = await simulate({ ...suite, seed, twice: seed === 1 });
      t.true(report.ok, report.story);
    }
  },
);
