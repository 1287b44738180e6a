import { interruptedCases } from "@coterie/consensus-suites";
import test from "ava";
import { createZab } from "../src/index.ts";

const tried = { name: "zab", create: createZab };

// Raft and Zab share how calls wait, so this is usually tried with Raft only.
for (const { name, run } of interruptedCases(tried, process.env.EVERY_PLACE ? undefined : []))
  test(name, (t) => t.notThrowsAsync(async () => run()));
