import { coreCases } from "@coterie/consensus-suites";
import test from "ava";
import { PaxosCore } from "../../src/core/log/paxos-core.ts";

const tried = {
  make: (...parts: ConstructorParameters<typeof PaxosCore>) => new PaxosCore(...parts),
  // Ballots contain the priority and the position of the first voter.
  termOf: (n: number) => n * 65_536 + 255 * 256 + 1,
};

// Leaders with shorter logs are tried with Raft, and here with `EVERY_PLACE=1`.
const short = /log of terms \[\d(,\d)?\]/;

for (const { name, run } of coreCases(tried, ["poll", "polled", "prepare", "promise"]))
  if (process.env.EVERY_PLACE || !short.test(name)) test(name, (t) => t.notThrows(run));
