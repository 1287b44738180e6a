import type { Host } from "@coterie/node-kit";
import type { Queues } from "../base-queues.ts";
import type { QueuesNode } from "../queues.ts";

/**
 * Requeues the messages of this node's earlier processes, and of clients that ran in them. `queues` must be a member's, and must
 * have caught up. Throws the log's errors.
 */
export async function endFormerSessions(
  { epoch }: Host,
  queues: Queues,
  clients: readonly string[],
): Promise<void> {
  const { parts, machine } = queues as QueuesNode;
  const { log } = parts;
  for (const client of clients) {
    const former = machine.state.sessionsOf(client).find((one) => one.epoch < epoch);
    if (former === undefined) continue;
    // A session with a higher epoch ends the earlier ones as lost.
    const opened = await log.propose({
      type: "open",
      client,
      epoch,
      leaseMs: former.leaseMs,
      supports: machine.version,
    });
    if (opened.refused === undefined) await log.propose({ type: "close", session: opened.values[0]! });
  }
}
