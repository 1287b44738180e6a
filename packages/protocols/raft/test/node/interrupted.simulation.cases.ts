import { interruptedCases } from "@coterie/consensus-suites";
import test from "ava";
import { tried } from "../../simulation/raft.suite.ts";

// The replacement of a member consists of these. `EVERY_PLACE=1` interrupts them, too.
const parts = /^the (addition of a learner|promotion|removal)/;

for (const { name, run } of interruptedCases(tried))
  if (process.env.EVERY_PLACE || !parts.test(name)) test(name, (t) => t.notThrowsAsync(async () => run()));
