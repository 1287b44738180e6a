import type { ReplicationState } from "../replication-state.ts";
import { isOverdue, timeoutFor } from "../timeouts.ts";

/**
 * Drops the log up to `index`, which a durable snapshot covers. The caller decides how many entries to keep for slow followers,
 * so `index` may be lower than the snapshot's. Entries that a responsive follower still needs are kept too, up to
 * `catchUpBytesMax`. Otherwise, if each transfer took longer than the time between two snapshots, the follower would never
 * catch up.
 */
export function compactLog(s: ReplicationState, index: number, stateBytes = 0): void {
  const { catchUpBytesMax, scalesCatchUp } = s.options;
  const bytesMax = Math.max(catchUpBytesMax, scalesCatchUp ? stateBytes : 0);
  const wanted = Math.max(neededAfter(s), s.log.reachBack(s.lastApplied.index, bytesMax));
  dropEntries(s, Math.min(index, wanted));
}

/** Drops the log up to `index`, which a durable snapshot covers. A follower that needs these entries gets the snapshot. */
export function dropEntries(s: ReplicationState, index: number): void {
  const to = Math.min(index, s.lastApplied.index, s.persistence.stable);
  if (to <= s.log.base.index) return;
  s.log.compact(to);
  s.persistence.compacted = s.log.base;
}

/** A transfer fails after this many timeouts without a response. */
const transferTimeouts = 10;

/** The index after which a responsive follower still needs entries. */
function neededAfter(s: ReplicationState): number {
  let index = s.log.lastIndex;
  for (const [peer, { match, snapshotIndex, lastContact }] of s.progress) {
    // A transfer outlasts a short outage, and would be in vain without the entries that follow the snapshot.
    const awaitsSnapshot =
      snapshotIndex > match && s.now - lastContact < transferTimeouts * timeoutFor(s, peer);
    if (awaitsSnapshot || !isOverdue(s, "response", peer, lastContact))
      index = Math.min(index, Math.max(match, snapshotIndex));
  }
  return index;
}
