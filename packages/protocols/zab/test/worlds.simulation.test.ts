import { testFolderWorlds } from "@coterie/consensus-suites/test/folder-worlds";
import { type Suite, simulate } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite as contract } from "../simulation/zab-contract.suite.ts";
import { suite as deployments } from "../simulation/zab-deployments.suite.ts";
import { suite as elections } from "../simulation/zab-elections.suite.ts";
import { operated } from "../simulation/zab-histories.suite.ts";
import { suite as order } from "../simulation/zab-order.suite.ts";
// In the same process, because the start of a process takes longer than these tests.
import "./interrupted.simulation.cases.ts";
import "./closed-groups.simulation.cases.ts";
import "./large-commands.simulation.cases.ts";
import "./recovery.simulation.cases.ts";

// For more worlds, run `npm run simulate -- zab`.

function worlds<Node, Call>(suite: Suite<Node, Call>, count: number) {
  test.serial(`${suite.name}, seeds 1 to ${depth(count)}`, async (t) => {
    for (let seed = 1; seed <= depth(count); seed++) {
      const report = await simulate({ ...suite, seed });
      t.true(report.ok, report.story);
    }
  });
}

worlds(contract, 1);
worlds(elections, 1);
worlds(order, 2);
worlds(deployments, 5);
testFolderWorlds(operated);
