// Runs a cluster of real processes and kills, freezes or disconnects nodes every few seconds, while clients write and read. At
// the end, the clients' history must be linearizable.
//
//   npm run nx -- chaos @coterie/demo --seconds 60 --nodes 5 --clients 10 --seed 1 --consensus paxos
//   npm run nx -- chaos:long @coterie/demo                                            # ten minutes
//
// The seed determines the faults and calls, but not the scheduling of processes. Use `npm run simulate` for reproducible runs.
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { table } from "@coterie/server/internal";
import { Command, Option } from "commander";
import { type ConsensusName, consensusNames } from "../src/consensus.ts";
import { chaos, say } from "./run.ts";

const options = new Command("chaos")
  .option("--seconds <count>", "how long", Number, 60)
  .option("--nodes <count>", "how many nodes", Number, 5)
  .option("--clients <count>", "how many clients", Number, 10)
  .option("--seed <number>", "the seed of the faults and calls", Number, 1)
  .addOption(
    new Option("--consensus <name>", "the consensus protocol").choices(consensusNames).default("raft"),
  )
  .parse()
  .opts<{ seconds: number; nodes: number; clients: number; seed: number; consensus: ConsensusName }>();

const directory = await mkdtemp(join(tmpdir(), "coterie-chaos-"));
const { verdict, failures, faults, counts } = await chaos({ ...options, directory, say });
console.log(table(["fault", "times"], [...faults]));
const head = ["answered", "reads without answer", "writes of unknown outcome", "verdict"];
console.log(table(head, [[counts.ok, counts.failed, counts.unknown, verdict]]));
for (const failure of failures) console.log(`a node failed: ${failure}`);

const good = verdict === "linearizable" && failures.length === 0;
if (good) await rm(directory, { recursive: true, force: true });
else console.log(`folders, logs and the history are kept in ${directory}`);
process.exitCode = good ? 0 : 1;
