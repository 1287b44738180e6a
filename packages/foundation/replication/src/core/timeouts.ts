import type { NodeId } from "@coterie/ports";
import type { ReplicationState } from "./replication-state.ts";

// `electionTimeoutMs` is the shortest timeout. A member waits longer on slow links, and after elections that have failed. Leases
// and the promises that they rely on always use the option itself, so members need not agree on their measurements.

/** A candidate needs one round trip for the votes, and a voter needs one more until it hears the new leader. */
const electionRoundTrips = 3;
/** Failed elections lengthen the timeout up to this factor. */
const stretchMax = 16;

/** The measured round trip; 0 if it is unknown. */
export function roundTripTo({ options, now }: ReplicationState, peer: NodeId): number {
  return options.links?.roundTripMs(peer, now) ?? 0;
}

/** How long a healthy peer may be silent. */
export function timeoutFor(s: ReplicationState, peer: NodeId): number {
  const msMin = shortestTimeout(s);
  return s.options.links?.timeoutMs(peer, msMin, s.now) ?? msMin;
}

/** How long an election may take. A follower judges this by its leader's distance, so that a distant voter delays no failover. */
export function electionMs(s: ReplicationState): number {
  const roundTripMs =
    s.leader === null
      ? Math.max(0, ...s.members.voters.map((voter) => roundTripTo(s, voter)))
      : roundTripTo(s, s.leader);
  return Math.max(shortestTimeout(s), electionRoundTrips * roundTripMs);
}

/** Whether a peer has been silent since `heardAt` for longer than its link explains. See `Links.isOverdue`. */
export function isOverdue(
  s: ReplicationState,
  awaited: "heartbeat" | "response" | "data",
  peer: NodeId,
  heardAt: number,
): boolean {
  const msMin = shortestTimeout(s);
  return s.options.links?.isOverdue(awaited, peer, s.now - heardAt, msMin, s.now) ?? heardAt <= s.now - msMin;
}

/** Called before a member enters a later term. Counts the terms in a row in which it has seen no commit. */
export function noteEndOfTerm(s: ReplicationState): void {
  if (s.options.links === undefined) return;
  s.failedTerms = hasCommitted(s) ? undefined : { count: (s.failedTerms?.count ?? 0) + 1, at: s.now };
}

const hasCommitted = ({ log, commit, term }: ReplicationState): boolean => log.term(commit) === term;

/** Each term gets more time than the failed one before it. This covers delays that no link shows, such as slow disks. */
function shortestTimeout(s: ReplicationState): number {
  const { failedTerms, options } = s;
  if (failedTerms === undefined) return options.electionTimeoutMs;
  const ms = options.electionTimeoutMs * Math.min(failedTerms.count, stretchMax);
  return s.now - failedTerms.at < 2 * ms && !hasCommitted(s) ? ms : options.electionTimeoutMs;
}
