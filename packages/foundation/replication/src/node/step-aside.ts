import { linksOf } from "@coterie/log-engine/internal";
import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { MessageBody } from "../consensus-protocol.ts";
import type { LeaderCore } from "../core/leader-core.ts";

/**
 * A leader that is being closed transfers the leadership first. Entries that only this leader and a witness have acknowledged
 * are on no other full member until the successor has received them. Never rejects.
 */
export async function stepAside(
  { clock, transport }: Pick<Host, "clock" | "transport">,
  core: Pick<LeaderCore<MessageBody, never>, "inspection" | "spreadSuccessor">,
  electionTimeoutMs: number,
  transfer: (to: NodeId | undefined, timeoutMs: number) => Promise<void>,
): Promise<void> {
  const [links, now] = [linksOf(transport), clock.now()];
  const limits = core.inspection.members.voters.map((id) => links.timeoutMs(id, electionTimeoutMs, now));
  const endAt = now + Math.max(...limits);
  const tried: NodeId[] = [];
  const choose = (): NodeId | undefined => core.spreadSuccessor(tried, clock.now());
  // A voter that has just died still seems to answer.
  for (let to = choose(); ;) {
    try {
      return await transfer(to, Math.max(0, endAt - clock.now()));
    } catch (error) {
      // Without a successor, the group elects a leader as after a crash.
      const { reason } = error as { readonly reason?: string };
      if (to === undefined || (reason !== "unreachable" && reason !== "refused")) return;
      tried.push(to);
      to = choose();
      if (to === undefined) return;
    }
  }
}
