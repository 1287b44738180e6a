import { type Suite, simulate } from "@coterie/simulation";
import test from "ava";
import { suite as broadcast } from "../simulation/gossip-broadcast-calm.suite.ts";
import { suite as members } from "../simulation/gossip-calm.suite.ts";
import { suite as flooding } from "../simulation/gossip-flooding-calm.suite.ts";
import { suite as map } from "../simulation/gossip-map-calm.suite.ts";
import { suite as rumors } from "../simulation/gossip-rumors-calm.suite.ts";

function testWorlds<Node, Call>(suite: Suite<Node, Call>, seeds: number): void {
  for (let seed = 1; seed <= seeds; seed++)
    test.serial(`world ${seed} of ${suite.name} has no violation`, async (t) => {
      const report = await simulate({ ...suite, seed });
      t.true(report.ok, report.story);
    });
}

testWorlds(members, 8);
testWorlds(map, 12);
testWorlds(broadcast, 12);
testWorlds(rumors, 4);
testWorlds(flooding, 4);
