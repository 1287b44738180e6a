import { coreCases } from "@coterie/consensus-suites";
import test from "ava";
import { RaftCore } from "../../src/core/raft-core.ts";

const tried = { make: (...parts: ConstructorParameters<typeof RaftCore>) => new RaftCore(...parts) };

for (const { name, run } of coreCases(tried, ["voteRequest", "voteResponse"]))
  test(name, (t) => t.notThrows(run));
