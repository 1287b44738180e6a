import { simulate } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite } from "../../simulation/fixed-leader.suite.ts";

test("a core with a fixed leader passes the suite for all replicated logs in 2 worlds", async (t) => {
  for (let seed = 1; seed <= depth(2); seed++) {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
  }
});
