import { type Suite, simulate } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite as byzantine } from "../simulation/bft.suite.ts";
import { suite as contract } from "../simulation/bft-contract.suite.ts";

// For longer runs: `npm run simulate -- bft` and `bft-contract`.

function worlds<Node, Call>(suite: Suite<Node, Call>, count: number) {
  test.serial(`${suite.name}, seeds 1 to ${depth(count)}`, async (t) => {
    for (let seed = 1; seed <= depth(count); seed++) {
      const report = await simulate({ ...suite, seed });
      t.true(report.ok, report.story);
    }
  });
}

worlds(contract, 2);
worlds(byzantine, 3);
