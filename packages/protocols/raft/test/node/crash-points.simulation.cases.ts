import { groupsCrashCases, namedCrashCase, worldCases } from "@coterie/consensus-suites";
import { slowUnless } from "@coterie/test-support";
import test from "ava";
import { suite as raft } from "../../simulation/raft.suite.ts";
import { suite as groups } from "../../simulation/raft-groups.suite.ts";
import { suite as onDisk } from "../../simulation/raft-on-disk.suite.ts";

// `EVERY_PLACE=1` runs all cases. Otherwise, the tests of Paxos run most of the others, on the same log engine, and
// named points are tried with the state on disk only.
const usual = /^(a leader loses|all members .* follower|a failing sync|a disk that|writes continue)/;

for (const { name, run } of worldCases(raft, { lacking: false }))
  if (process.env.EVERY_PLACE || usual.test(name))
    test.serial(slowUnless(!/^(all members|a disk that)/.test(name), name), (t) =>
      t.notThrowsAsync(async () => run()),
    );

const { name, run } = namedCrashCase(onDisk, ["sync", "mark"]);
test.serial(`${name}; its state is on disk [slow]`, (t) => t.notThrowsAsync(async () => run()));

for (const one of groupsCrashCases(groups))
  if (process.env.EVERY_PLACE || one.name.startsWith("all hosts"))
    test.serial(`groups: ${one.name}`, (t) => t.notThrowsAsync(async () => one.run()));
