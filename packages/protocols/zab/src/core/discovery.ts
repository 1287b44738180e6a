import { votersExcept } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import { becomeFollower, countVotes, hasVotedFor, restartElectionTimer } from "@coterie/replication/internal";
import type { AckEpoch } from "../gen/zab.ts";
import { historyOf, isAhead } from "./history.ts";
import type { State } from "./state.ts";
import { synchronise } from "./synchronisation.ts";

// Phase 1: a new epoch. A quorum promises the epoch to this candidate only. Each member of the quorum reports its history, and
// the candidate compares it with its own history. A promise is on disk before it is sent.

/** Begins an epoch that is later than all known epochs. */
export function discover(s: State, transfer: boolean): void {
  becomeFollower(s, s.term, null);
  s.role = "candidate";
  s.transfer = transfer;
  s.histories.clear();
  s.setTerm(Math.max(s.term, s.seen) + 1, s.id);
  const { firstMembers } = s.members.configuration;
  const value = { transfer, firstMembers };
  for (const peer of votersExcept(s.members, s.id)) s.send(peer, { $case: "newEpoch", value });
}

/** Promises an epoch to one leader only, and reports this member's history. */
export function onNewEpoch(s: State, from: NodeId): void {
  const granted = hasVotedFor(s, from) || (s.vote === null && s.leader === null);
  if (granted && s.vote === null) s.setTerm(s.term, from);
  if (granted) restartElectionTimer(s);
  s.send(from, { $case: "ackEpoch", value: { granted, history: historyOf(s.log) } });
}

/** The candidate's promise to itself counts once it is durable. */
export function ownEpochStored(s: State): void {
  if (s.role !== "candidate" || s.votes.has(s.id) || !s.persistence.stateIsDurable) return;
  s.votes.set(s.id, true);
  consider(s);
}

export function onAckEpoch(s: State, from: NodeId, { granted, history }: AckEpoch): void {
  if (s.role !== "candidate" || s.votes.has(from)) return;
  if (history !== undefined) s.histories.set(from, history);
  const knowsMore = history !== undefined && isAhead(history, historyOf(s.log));
  s.votes.set(from, granted && !knowsMore);
  consider(s);
}

/**
 * Continues if a quorum has promised and no member in it has a newer history than this member. Otherwise asks the member with
 * the newest history to lead.
 */
function consider(s: State): void {
  const outcome = countVotes(s);
  if (outcome === "won") return synchronise(s);
  if (outcome !== "lost") return;
  const own = historyOf(s.log);
  const [best] = [...s.histories]
    .filter(([peer, history]) => isAhead(history, own) && !s.members.isWitness(peer))
    .sort(([, one], [, other]) => (isAhead(one, other) ? -1 : 1));
  becomeFollower(s, s.term, null);
  if (best !== undefined) s.send(best[0], { $case: "nominate", value: {} });
}
