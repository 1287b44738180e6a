import { coreCases } from "@coterie/consensus-suites";
import test from "ava";
import { ZabCore } from "../src/core/zab-core.ts";

const tried = { make: (...parts: ConstructorParameters<typeof ZabCore>) => new ZabCore(...parts) };

// Leaders with shorter logs are tried with Raft, and here with `EVERY_PLACE=1`.
const short = /log of terms \[\d(,\d)?\]/;

for (const { name, run } of coreCases(tried, ["look", "notification", "newEpoch", "ackEpoch"]))
  if (process.env.EVERY_PLACE || !short.test(name)) test(name, (t) => t.notThrows(run));
