import type { LeaderInspection, ReplicatedLog } from "@coterie/log-engine";
import type { Host } from "@coterie/node-kit";

const readyMs = 3_000;

/**
 * Why a node must get no clients, and the next node must not be stopped; undefined if the node is ready. `votes` is the group's
 * `VoteKeeper`, if the node is a member. A leader may have lost its majority, so only a read through the log shows that the
 * group works.
 */
export async function whyNotReady(
  host: Pick<Host, "health" | "failed">,
  log: Pick<ReplicatedLog<never, never, never, never>, "status" | "barrier"> & {
    readonly inspect?: () => Pick<LeaderInspection, "obstacle">;
  },
  votes: { readonly awaitsVote: boolean } | undefined,
): Promise<string | undefined> {
  if (host.failed.aborted) return (host.failed.reason as Error).message;
  if (host.health?.problems.length) return host.health.problems.join(" ");
  if (log.status().isDiverged)
    return "The state of this node differs from that of another, so it refuses calls. Its log names the way out.";
  if (log.status().leader === null)
    return `The cluster has no leader. ${log.inspect?.().obstacle ?? ""}`.trim();
  try {
    await log.barrier({ timeoutMs: readyMs });
  } catch {
    return "This node does not reach a majority, or is still catching up.";
  }
  return votes?.awaitsVote ? "This node has no vote until it has caught up." : undefined;
}
