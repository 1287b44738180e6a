import type { NodeId } from "@coterie/ports";
import type { HeartbeatResponse } from "../../gen/leader.ts";
import { sendHeartbeat } from "../heartbeats.ts";
import { mayCampaign } from "../leadership.ts";
import { noteActivity } from "../quiescence.ts";
import { hash } from "../quiescence-state.ts";
import type { ReplicationState } from "../replication-state.ts";
import { forgoesPriority } from "./backlog.ts";

// A refused connection is a hint that the leader's process has ended. A follower with this hint suspects its leader:
//
// - It asks the leader for a heartbeat. Any message from a leader ends the suspicion.
//
// - It no longer ignores candidates, and begins a pre-vote when it is its turn. The pre-vote fails unless a majority suspects
//   the leader or has timed out.
//
// - It does neither before its promise has ended, on which the leader's lease may rely. So hints may be wrong.
//
// The election timer keeps running, and decides if these attempts fail.

/** The length of a turn, as a share of the election timeout. A live leader has one turn to respond. */
const turnShare = 1 / 60;

/** Called for each append request and heartbeat. The response is a promise, unless the leader takes no lease in this round. */
export function notePromise(s: ReplicationState, round: number, noLease = false): void {
  if (noLease) s.leaseFree = { term: s.term, round };
  const freeRound = s.leaseFree?.term === s.term ? s.leaseFree.round : 0;
  if (round > freeRound && s.options.leaseReads) s.promisedUntil = s.now + s.options.electionTimeoutMs;
}

/** Handles a hint that a peer's process has ended. Returns whether this member has begun to suspect its leader. */
export function suspect(s: ReplicationState, peer: NodeId): boolean {
  if (s.role !== "follower" || s.leader !== peer || s.suspicion !== undefined) return false;
  noteActivity(s);
  const value: HeartbeatResponse = { round: 0, suspects: true };
  s.send(peer, { $case: "heartbeatResponse", value });
  const turnMs = s.options.electionTimeoutMs * turnShare;
  const order = candidates(s, peer);
  const freeAt = Math.max(s.now, s.loyalUntil, s.promisedUntil ?? s.now);
  const campaignAt = freeAt + turnMs * (1 + (forgoesPriority(s) ? order.length : order.indexOf(s.id)));
  s.suspicion = { leader: peer, term: s.term, order, campaignAt, pauseMs: turnMs * order.length };
  return true;
}

/** The voters that may replace a leader, in an order on which all members agree. It differs between groups and terms. */
function candidates({ members, options, quiescence, term }: ReplicationState, leader: NodeId): NodeId[] {
  const weigh = (id: NodeId): number => hash(`${id}/${options.quiescence?.group}/${term}`);
  return members.voters
    .filter((id) => id !== leader && !members.isWitness(id) && !quiescence.lost.has(id))
    .sort((a, b) => members.priority(b) - members.priority(a) || weigh(a) - weigh(b));
}

/** Called on a leader that a follower suspects. */
export function onSuspected(s: ReplicationState, from: NodeId): void {
  const progress = s.progress.get(from);
  if (progress !== undefined) sendHeartbeat(s, from, progress);
}

/** When this member next campaigns because of a hint. Once a new term has begun, that election is left alone. */
export function earlyCampaignAt(s: ReplicationState): number {
  const { suspicion } = s;
  const isDue = suspicion?.term === s.term && suspicion.order.includes(s.id) && mayCampaign(s);
  return isDue ? suspicion.campaignAt : Number.POSITIVE_INFINITY;
}

/** Campaigns before the election timeout. The attempt is repeated, because other members may get their hints later. */
export function campaignEarly(s: ReplicationState, elect: () => void): void {
  const { term, electionDeadline, quiescence } = s;
  const { attempts } = quiescence;
  postponeEarlyCampaign(s);
  elect();
  if (s.term !== term) return;
  s.electionDeadline = electionDeadline;
  quiescence.attempts = attempts;
}

/** Doubles the pause between attempts, and ends them once it exceeds the election timeout. */
function postponeEarlyCampaign({ suspicion, now, options }: ReplicationState): void {
  if (suspicion === undefined) return;
  const { campaignAt, pauseMs } = suspicion;
  const isOver = pauseMs > options.electionTimeoutMs;
  suspicion.campaignAt = isOver ? Number.POSITIVE_INFINITY : Math.max(campaignAt, now + pauseMs);
  if (!isOver) suspicion.pauseMs *= 2;
}

/**
 * Called before this member supports a pre-vote. After a hint, all followers campaign within a short time. So that they do not
 * split the votes, a member gives up its own attempt for a candidate that is ahead of it or has an earlier turn. Returns false if
 * this member continues instead, and must not respond.
 */
export function giveWay(s: ReplicationState, to: NodeId, isAhead: boolean): boolean {
  const { suspicion } = s;
  if (suspicion?.term !== s.term || suspicion.campaignAt === Number.POSITIVE_INFINITY) return true;
  if (s.role === "pre-candidate") {
    if (!isAhead && suspicion.order.indexOf(s.id) < suspicion.order.indexOf(to)) return false;
    s.role = "follower";
    s.votes.clear();
  }
  postponeEarlyCampaign(s);
  return true;
}
