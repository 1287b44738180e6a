import type { Log } from "@coterie/log-engine";
import { becomeLeader } from "@coterie/replication/internal";
import type { History } from "../gen/zab.ts";
import type { State } from "./state.ts";

// Phase 2: the leader makes its followers' histories equal to its own and appends its first transaction, NEWLEADER. Once a
// quorum has this transaction on disk, everything before it is committed, and the leader accepts proposals (`mayPropose`).
// Phase 3, broadcast, is the normal replication of a log with a leader (`replication.ts` in `@coterie/replication`).

/**
 * The last index up to which a follower's history equals the leader's. All entries of an epoch come from one leader, in the
 * leader's order. So if the epochs at an index are equal, all entries before it are also equal. The follower then receives the
 * later transactions (DIFF), after truncating its own if necessary (TRUNC), or a snapshot if they are compacted (SNAP).
 */
export function agreesUpTo(log: Pick<Log, "term" | "latestNotAfter">, { epoch, index }: History): number {
  return log.term(index) === epoch ? index : log.latestNotAfter(index, epoch);
}

/** Called once a quorum has promised the epoch. Sends each follower its missing entries, according to its reported history. */
export function synchronise(s: State): void {
  const agreed = [...s.histories].map(([peer, history]) => [peer, agreesUpTo(s.log, history)] as const);
  becomeLeader(s);
  for (const [peer, index] of agreed) s.progress.get(peer)?.becomeProbe(index + 1);
}
