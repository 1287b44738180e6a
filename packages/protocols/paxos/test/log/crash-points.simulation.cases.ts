import { worldCases } from "@coterie/consensus-suites";
import { slowUnless } from "@coterie/test-support";
import test from "ava";
import { suite } from "../../simulation/paxos.suite.ts";

// `EVERY_PLACE=1` runs all cases. Otherwise, the tests of Raft run the others, on the same log engine.
const usual = /^(a follower loses power|all members lose power when a leader|a full disk|writes continue)/;

for (const { name, run } of worldCases(suite, { lacking: true }))
  if (process.env.EVERY_PLACE || usual.test(name))
    test.serial(slowUnless(name.startsWith("a follower loses"), name), (t) =>
      t.notThrowsAsync(async () => run()),
    );
