import type { NodeId } from "@coterie/ports";
import { isUncounted } from "../folders/counting.ts";
import { hash } from "../quiescence-state.ts";
import type { Progress } from "../replication/progress.ts";
import type { HandoverFailure, ReplicationState } from "../replication-state.ts";
import { roundTripTo } from "../timeouts.ts";
import { isFarBehind } from "./backlog.ts";
import { prioritiesFor } from "./founders-priorities.ts";

// Transfer of the leadership (thesis §3.10): new proposals wait until the successor has received its missing entries. Then the
// leader asks the successor to campaign.

/** How many consecutive heartbeats a successor may leave unanswered. */
const silentHeartbeatsMax = 3;
/** One round trip each for the missing entries, the request to campaign, and the votes. */
const transferRoundTrips = 3;
/** Round trips that differ by no more than this count as equal, like those between the zones of one region. */
const similarMs = 5;

/**
 * The named voter, or else the voter with the longest log. Among equals, a poor leader is last, and the last to respond is first.
 * Null if there is none.
 */
export function successor(s: ReplicationState, named: NodeId | undefined): NodeId | null {
  if (named !== undefined) return mayLead(s, named) ? named : null;
  let best: NodeId | null = null;
  for (const peer of s.progress.keys()) {
    if (!mayLead(s, peer)) continue;
    if (best === null || isBetter(s, peer, best)) best = peer;
  }
  return best;
}

function isBetter(s: ReplicationState, peer: NodeId, rival: NodeId): boolean {
  const [one, other] = [s.progress.get(peer)!, s.progress.get(rival)!];
  if (one.match !== other.match) return one.match > other.match;
  const isGood = (id: NodeId): boolean => answers(s, id) && !isPoorLeader(s, id);
  return isGood(peer) === isGood(rival) ? one.lastContact > other.lastContact : isGood(peer);
}

export function isPoorLeader({ options }: ReplicationState, peer: NodeId): boolean {
  return options.successors?.isPoorLeader(peer) === true;
}

/** The transport knows the shortest round trip. A probe also shows the current queues. */
function answerMs(s: ReplicationState, peer: NodeId): number {
  return Math.max(roundTripTo(s, peer), s.options.successors?.roundTripMs(peer) ?? 0);
}

/** A leader expects no responses while its group is quiet. It relies on its host until the members have had time to respond. */
export function answers(s: ReplicationState, peer: NodeId): boolean {
  const { lost, quiet, wokeAt } = s.quiescence;
  const awaitedSince = lost.has(peer) ? Number.NEGATIVE_INFINITY : quiet ? s.now : wokeAt!;
  const silentMs = s.now - Math.max(s.progress.get(peer)!.lastContact, awaitedSince);
  return silentMs <= 2 * s.options.heartbeatIntervalMs + answerMs(s, peer);
}

/**
 * The successor of a leader on a host with many groups. Among the voters that could take over at once, it has the highest priority
 * and is not much further away than the nearest. Each group has an order of its own for those, so that the leaders spread.
 */
export function spreadSuccessor(s: ReplicationState, except: readonly NodeId[]): NodeId | undefined {
  const group = s.options.quiescence?.group;
  if (group === undefined) return undefined;
  const isReady = ([peer, progress]: [NodeId, Progress]): boolean =>
    mayLead(s, peer) && answers(s, peer) && !isPoorLeader(s, peer) && isUpToDate(s, peer, progress);
  const ready = [...s.progress].flatMap((one) => (isReady(one) && !except.includes(one[0]) ? [one[0]] : []));
  const rank = (peer: NodeId): number =>
    isFarBehind(s, peer) ? Number.NEGATIVE_INFINITY : s.members.priority(peer);
  const highest = Math.max(...ready.map(rank));
  const preferred = ready.filter((peer) => rank(peer) === highest);
  const nearMs = Math.min(...preferred.map((peer) => roundTripTo(s, peer))) + similarMs;
  const weigh = (peer: NodeId): number => hash(`${peer}/${group}`);
  return preferred.filter((peer) => roundTripTo(s, peer) <= nearMs).sort((a, b) => weigh(a) - weigh(b))[0];
}

/** Whether a voter lacks only entries that are on their way. */
function isUpToDate(s: ReplicationState, peer: NodeId, { state, match }: Progress): boolean {
  if (state !== "replicate" || match < s.log.base.index) return false;
  if (match >= s.commit) return true;
  const lateMs = s.logTimeBase + (s.now - s.leaderSince) - s.log.position(match + 1).time;
  return match >= s.termStart && lateMs <= s.options.heartbeatIntervalMs + answerMs(s, peer);
}

/** How long a transfer may take. New commands would have to wait for the uncommitted entries anyway, so those get their time. */
function transferMs(s: ReplicationState, to: NodeId): number {
  const { match } = s.progress.get(to)!;
  const lags =
    match < s.log.base.index ||
    (match < s.commit && s.log.bytesBetween(match, s.commit) > s.uncommittedBytes);
  // Writes must not wait while a successor works off a backlog of its own.
  if (lags) return s.options.electionTimeoutMs + transferRoundTrips * roundTripTo(s, to);
  const { bytesPerSecond, queuedBytes = 0 } = s.options.links?.status(to, s.now) ?? {};
  const backlogMs = bytesPerSecond ? (1_000 * (s.uncommittedBytes + queuedBytes)) / bytesPerSecond : 0;
  return s.options.electionTimeoutMs + transferRoundTrips * answerMs(s, to) + backlogMs;
}

export function mayLead(s: ReplicationState, peer: NodeId): boolean {
  return (
    s.progress.has(peer) && s.members.isVoter(peer) && !s.members.isWitness(peer) && !isUncounted(s, peer)
  );
}

/** Begins a transfer. Returns the successor, or null if there is no successor or this node does not lead. */
export function beginTransfer(s: ReplicationState, named: NodeId | undefined): NodeId | null {
  if (s.role !== "leader") return null;
  const to = successor(s, named);
  if (to === null || s.handover?.to === to) return to;
  abortTransfer(s, "superseded");
  s.handover = { to, since: s.now, deadline: s.now + transferMs(s, to), askAt: s.now };
  // A live successor responds to these heartbeats. If no response comes, the successor has failed.
  s.heartbeatDeadline = s.now;
  return to;
}

/** Asks the successor to campaign once it holds the whole log. Gives up as soon as the transfer cannot succeed. */
export function advanceTransfer(s: ReplicationState): void {
  const { handover, options } = s;
  if (handover === null) return;
  const progress = s.progress.get(handover.to);
  if (progress === undefined || !mayLead(s, handover.to)) return abortTransfer(s, "no-voter");
  const silentSince = Math.max(handover.since, progress.lastContact);
  if (s.now - silentSince > silentHeartbeatsMax * options.heartbeatIntervalMs + 2 * answerMs(s, handover.to))
    return abortTransfer(s, "unreachable");
  if (s.now >= handover.deadline) return abortTransfer(s, "timeout");
  if (s.now < handover.askAt || progress.match < s.log.lastIndex) return;
  handover.askAt = s.now + options.heartbeatIntervalMs;
  askToCampaign(s, handover.to);
}

/** Called when the successor cannot campaign. */
export function onTransferRefused(s: ReplicationState, from: NodeId): void {
  if (s.handover?.to === from) abortTransfer(s, "refused");
}

function abortTransfer(s: ReplicationState, reason: HandoverFailure): void {
  if (s.handover === null) return;
  s.ask({ type: "handover-failed", to: s.handover.to, reason });
  s.handover = null;
}

/**
 * Asks a voter to campaign at once. Whenever the request arrives, followers will vote for that candidate even though they still
 * hear from this leader. So this leader gives up its lease for the rest of the term.
 */
export function askToCampaign(s: ReplicationState, to: NodeId): void {
  s.reads.lease.revoke();
  s.send(to, { $case: "timeoutNow", value: prioritiesFor(s, to) });
}

/**
 * A leader gives up only its own lease. A voter that has since entered a later term may have promised another leader to ignore
 * candidates, so it treats the successor's request as an ordinary one.
 */
export function withoutLateTransfer<Body extends { value: unknown }>(
  s: ReplicationState,
  body: Body,
  transferTerm: number | undefined,
): Body {
  const isLate = (body.value as { transfer?: boolean }).transfer && (transferTerm ?? 0) < s.term;
  return !isLate ? body : { ...body, value: { ...(body.value as object), transfer: false } };
}
