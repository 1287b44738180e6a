import { type Suite, simulate } from "@coterie/simulation";
import { depth } from "@coterie/test-support";
import test from "ava";
import { suite } from "../../simulation/raft.suite.ts";
import { suite as contract } from "../../simulation/raft-contract.suite.ts";
import { suite as deployments } from "../../simulation/raft-deployments.suite.ts";
import { suite as firstMembers } from "../../simulation/raft-first-members.suite.ts";
import { suite as groups } from "../../simulation/raft-groups.suite.ts";
import { suite as lease } from "../../simulation/raft-lease.suite.ts";
import { suite as lifecycle } from "../../simulation/raft-lifecycle.suite.ts";
import { suite as members } from "../../simulation/raft-members.suite.ts";
import { suite as onDisk } from "../../simulation/raft-on-disk.suite.ts";
import { suite as stale } from "../../simulation/raft-stale.suite.ts";

// Each seed makes another world: messages lost, repeated and out of order, links cut and slowed, nodes that crash,
// pause and drift, disks that lose what was not synced, fail or are full. After every event the five safety properties
// are checked, at the end linearizability; once a core is healthy, progress. The first world runs twice, to the same digest.
// For more worlds, run `npm run simulate -- raft --seeds 10000`.
function worlds<Node, Call>(tried: Suite<Node, Call>, count: number): void {
  test.serial(`${tried.name}, seeds 1 to ${depth(count)}`, async (t) => {
    for (let seed = 1; seed <= depth(count); seed++) {
      const report = await simulate({ ...tried, seed, twice: tried.name === suite.name && seed === 1 });
      t.true(report.ok, report.story);
    }
  });
}

worlds(suite, 2);
worlds(members, 2);
worlds(lifecycle, 10);
worlds(deployments, 10);
worlds(lease, 1);
worlds(onDisk, 1);
worlds(firstMembers, 1);
worlds(stale, 1);
// The suite for all replicated logs.
worlds(contract, 1);
// Groups that share hosts.
worlds(groups, 1);
