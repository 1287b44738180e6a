import { simulate } from "@coterie/simulation";
import test from "ava";
import { suite } from "../simulation/stack.suite.ts";

test("a stack survives changes of its members, addresses and releases under faults", async (t) => {
  const report = await simulate({ ...suite, seed: 1 });
  t.true(report.ok, report.story);
});

test("the stack's suite reaches restores, adoptions, nodes that move together, drops, and a faulty part before and after the start [slow]", async (t) => {
  const missing = new Set([
    "restore",
    "adopt",
    "drop",
    "opens a dropped group",
    "name is used again",
    "waits for an absent group",
    "move together",
    "part fails the start",
    "part fails in a running cluster",
  ]);
  for (let seed = 1; seed <= 5 || (missing.size > 0 && seed <= 100); seed++) {
    const report = await simulate({ ...suite, seed });
    t.true(report.ok, report.story);
    for (const fault of report.faults.keys()) missing.delete(fault);
  }
  t.deepEqual([...missing], []);
});
