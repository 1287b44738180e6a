import { isOnlyVoter } from "../membership/first-members.ts";
import type { ReplicationState } from "../replication-state.ts";
import { electionMs, isOverdue, timeoutFor } from "../timeouts.ts";
import { forgoesPriority } from "./backlog.ts";

/**
 * Draws a new random election timeout each time the timer restarts, so that candidates seldom compete (§5.2). A member with a
 * lower priority waits half a timeout longer for each member that should campaign before it, but at most one timeout longer. So
 * a low priority delays a campaign but never prevents it. A preferred member that is far behind in applying goes last.
 */
export function restartElectionTimer(s: ReplicationState): void {
  const ms = electionMs(s);
  const standBack = forgoesPriority(s)
    ? 3 / 2
    : Math.min(s.members.prioritiesAbove(s.id) + turnsBefore(s), 2) / 2;
  // An earlier process may have promised more than this timeout.
  const from = Math.max(s.now, s.loyalUntil - ms);
  s.electionDeadline = from + ms * (1 + s.random.float() * randomRange(s) + standBack);
  if (s.leader !== null) s.electionDeadline += timeoutFor(s, s.leader) - ms;
}

/** Called when this member has become able to campaign. A group with a single member does not wait for an election timeout. */
export function campaignSoon(s: ReplicationState): void {
  const { electionDeadline, members } = s;
  s.quiescence.attempts = 0;
  restartElectionTimer(s);
  const isAlone = members.all.length === 1 && members.all[0] === s.id;
  s.electionDeadline = isAlone
    ? Math.max(s.now, promiseEnd(s))
    : Math.min(electionDeadline, s.electionDeadline);
}

/** Called when a follower's timer has expired. Returns true if it waits on, because the heartbeats may be behind data. */
export function waitsForLeader(s: ReplicationState): boolean {
  const { leader, options } = s;
  if (leader === null || options.links === undefined) return false;
  if (s.suspicion !== undefined || s.quiescence.lost.has(leader)) return false;
  if (isOverdue(s, "heartbeat", leader, s.leaderContact)) return false;
  s.electionDeadline = s.now + (electionMs(s) * (1 + s.random.float())) / 4;
  return true;
}

// When a host fails, thousands of groups may lose their leaders at once. Even if candidates competed in only 1 % of the groups,
// those groups would wait for another election timeout. So on hosts with many groups, the members of a group campaign in turn.

function turnsBefore({ id, members, options, quiescence }: ReplicationState): number {
  const group = options.quiescence?.group;
  return group === undefined ? 0 : quiescence.turnsBefore(id, members, group);
}

const attemptsMax = 3;

/**
 * The range of random election timeouts, as multiples of the election timeout. On hosts with many groups, the first member has
 * time to win its election before the others campaign. A member that has lost an election waits longer.
 */
function randomRange({ options, quiescence }: ReplicationState): number {
  if (options.quiescence === null) return 1 / 2;
  const { attempts } = quiescence;
  return attempts === 0 ? 1 / 4 : 2 ** Math.min(attempts, attemptsMax) / 2;
}

/**
 * Whether this node still follows a live leader (thesis §4.2.3): it has heard from the leader within the shortest election
 * timeout. In that case, a candidate has probably only lost its own connection to the leader, and this node ignores it even if
 * it has a higher term. The leader's lease relies on this. After a hint, the node waits only as long as a lease may last.
 */
export function leaderIsAlive(s: ReplicationState): boolean {
  if (s.role === "leader" || s.now < s.loyalUntil) return true;
  if (s.suspicion !== undefined && s.now >= (s.promisedUntil ?? s.now)) return false;
  return s.now - s.leaderContact < s.options.electionTimeoutMs;
}

/** Until this time, a leader's lease may rely on this node. A candidate votes for itself, which would break that promise. */
export function promiseEnd(s: ReplicationState): number {
  const { options, members, loyalUntil, promisedUntil = loyalUntil } = s;
  // A sole voter has no other leader, unless that one is still removing itself.
  const isSettled = !options.marksFolder || members.changedAt <= (s.aloneAt ?? 0) || s.continuesFromCopy;
  if (isSettled && isOnlyVoter(s)) return Number.NEGATIVE_INFINITY;
  if (!options.leaseReads && s.earlierPromiseMs === 0) return Number.NEGATIVE_INFINITY;
  return Math.max(loyalUntil, promisedUntil);
}

export function postponedCampaignAt(s: ReplicationState): number {
  return s.wantsToCampaign ? promiseEnd(s) : Number.POSITIVE_INFINITY;
}
