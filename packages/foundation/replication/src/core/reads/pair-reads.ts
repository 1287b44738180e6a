import type { NodeId } from "@coterie/ports";
import { reachedByFolders } from "../folders/counting.ts";
import type { ReplicationState } from "../replication-state.ts";

// A follower that forms a quorum with its leader reads in one round trip. The leader's response takes the place of a heartbeat,
// and the follower makes that heartbeat's checks itself. INTERNALS.md has the argument.

/** Whether this leader knows what is committed, and needs only this follower to confirm that it leads. */
export function isQuorumWith(s: ReplicationState, follower: NodeId): boolean {
  if (s.commit < s.termStart || !s.progress.has(follower)) return false;
  return reachedByFolders(s, (voter) => Number(voter === s.id || voter === follower)) > 0;
}

/**
 * Serves the reads whose offered index is in this log. An offer may have overtaken its entry. But the entry may also be lost
 * with a disk that went back, which the next heartbeat shows. The reads of a dropped offer are requested again.
 */
export function takeOffers(s: ReplicationState): void {
  const { asked, offers, timed } = s.reads;
  if (!offers?.size) return;
  for (const [ticket, { term, index }] of offers) {
    if (asked.has(ticket) && term === s.term) {
      if (index > s.commit && s.log.term(index) !== term) continue;
      s.commitTo(index);
      if (ticket === timed?.ticket) s.freshness.learn(timed.at, index);
      asked.delete(ticket);
      s.ask({ type: "read-ready", ticket, index });
    }
    offers.delete(ticket);
  }
}
