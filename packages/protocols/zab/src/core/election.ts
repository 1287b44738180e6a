import { votersExcept } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";
import {
  becomeFollower,
  countVotes,
  giveWay,
  leaderIsAlive,
  mayCampaign,
} from "@coterie/replication/internal";
import type { Notification } from "../gen/zab.ts";
import { discover } from "./discovery.ts";
import { historyOf, isAhead } from "./history.ts";
import type { State } from "./state.ts";

// Phase 0: proposes a leader. This is only a hint, because discovery and synchronisation make the leadership change safe. A
// member without a leader asks the others. If a quorum has no leader either, the member with the latest history should lead.

/** Called after an election timeout without a leader. */
export function look(s: State): void {
  s.quiescence.attempts++;
  becomeFollower(s, s.term, null);
  electSoon(s);
  if (!mayCampaign(s)) return;
  s.role = "pre-candidate";
  s.histories.clear();
  s.eligible.clear();
  s.votes.set(s.id, true);
  const { firstMembers } = s.members.configuration;
  for (const peer of votersExcept(s.members, s.id)) s.send(peer, { $case: "look", value: { firstMembers } });
  decide(s);
}

/**
 * A member that has just started knows no leader. It asks the other members at once, and then less and less often. This does
 * not disturb elections. With many groups, a member waits first, so that not all groups ask at once.
 */
export function electSoon(s: State): void {
  if (s.leaderContact !== Number.NEGATIVE_INFINITY || s.options.quiescence !== null) return;
  const waitMs = s.options.heartbeatIntervalMs * (2 ** s.looks++ - 1 + s.random.float());
  // After a restart, the member may have forgotten a leader whose lease relies on it.
  s.electionDeadline = Math.min(s.electionDeadline, Math.max(s.now, s.loyalUntil) + waitMs);
}

export function onLook(s: State, from: NodeId): void {
  // A member that goes on nominates the other one, if that has a later history.
  if (!giveWay(s, from, false)) return;
  const value = { free: !leaderIsAlive(s), history: historyOf(s.log), eligible: mayCampaign(s) };
  s.send(from, { $case: "notification", value });
}

/** The response also contains the latest epoch that the member knows. The next epoch must be later. */
export function onNotification(s: State, from: NodeId, term: number, notification: Notification): void {
  s.seen = Math.max(s.seen, term);
  if (s.role !== "pre-candidate" || s.votes.has(from)) return;
  const { free, history, eligible } = notification;
  s.votes.set(from, free);
  if (free && history !== undefined) s.histories.set(from, history);
  if (free && eligible) s.eligible.add(from);
  decide(s);
}

function decide(s: State): void {
  const outcome = countVotes(s);
  if (outcome === "lost") becomeFollower(s, s.term, null);
  if (outcome !== "won") return;
  const best = furthest(s);
  if (best === s.id) return discover(s, false);
  becomeFollower(s, s.term, null);
  s.send(best, { $case: "nominate", value: {} });
}

/** The member with the latest history among the members that could lead. This member wins a tie, which saves a message. */
export function furthest(s: State): NodeId {
  let best = s.id;
  let history = historyOf(s.log);
  for (const [peer, theirs] of s.histories)
    if (s.eligible.has(peer) && isAhead(theirs, history)) [best, history] = [peer, theirs];
  return best;
}

/** Called when another member has found that this member should lead. */
export function onNominate(s: State): void {
  const isFree = s.role === "follower" || s.role === "pre-candidate";
  if (isFree && !leaderIsAlive(s) && mayCampaign(s)) discover(s, false);
}
