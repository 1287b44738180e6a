import { constants, getPriority, setPriority } from "node:os";
import { basename } from "node:path";

/** In these packages, `quick.test.ts` mostly simulates and searches. */
const computing = "broker client-protocol crdt dht log-engine paxos raft tasks zab".split(" ");

/** A simulation has no real deadline. So its process gives way whenever another test needs a core. */
export function giveWayIfSimulated(file: string): void {
  const isSimulated =
    file.endsWith(".simulation.test.ts") ||
    (basename(file) === "quick.test.ts" && computing.includes(basename(process.cwd())));
  if (isSimulated) setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL));
}
