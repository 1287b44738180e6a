import { type Members, reachedByQuorum } from "@coterie/log-engine";
import type { NodeId } from "@coterie/ports";

// Compares two voters as leaders of a group, from one round of measurements.

/** What was measured about the members of a group. */
export interface Measurements {
  /** Infinity if `to` does not answer `from`. */
  roundTripMs(from: NodeId, to: NodeId): number;
  diskMs(node: NodeId): number;
  isPreferred(node: NodeId): boolean;
}

/** Why another voter should lead. */
export interface Advantage {
  readonly kind: "links" | "disk" | "reach" | "zone";
  /** Whether the advantage outweighs priorities and the preferred zone. */
  readonly isSevere: boolean;
  /** The estimated duration of a write under the leader. */
  readonly leaderMs: number;
  /** The same under the other voter. */
  readonly otherMs: number;
  /** The members that only the other voter reaches. */
  readonly stranded: readonly NodeId[];
}

/** A voter is clearly better if writes take half as long, and this much less. */
export const clearMs: number = 25;
/** No distance between regions explains such a difference. */
const severeMs = 600;
const severeDiskMs = 200;
/** Scales the margins for the way back, so that a difference near a margin does not move the leadership back and forth. */
export const wayBack: number = 0.75;

/** The advantage of `other` over `leader`, if it has a clear one. `scale` multiplies the margins. */
export function advantageOf(
  other: NodeId,
  leader: NodeId,
  members: Members,
  measured: Measurements,
  scale: number = 1,
): Advantage | undefined {
  const [now, then] = [costOf(leader, other, members, measured), costOf(other, leader, members, measured)];
  const exceeds = (ms: number, betterMs: number, marginMs: number): boolean =>
    ms > scale * Math.max(2 * betterMs, betterMs + marginMs);
  const found = (kind: Advantage["kind"], isSevere: boolean): Advantage => {
    return { kind, isSevere, leaderMs: now.writeMs, otherMs: then.writeMs, stranded: now.stranded };
  };
  const diskMs = measured.diskMs(leader);
  const slowPart = exceeds(diskMs, then.writeMs, clearMs) ? "disk" : "links";
  // A slow quorum delays all members, so it counts for more than a stranded member.
  if (then.commitMs === Number.POSITIVE_INFINITY) return undefined;
  if (exceeds(then.commitMs, now.commitMs, wayBack * severeMs)) return undefined;
  if (now.stranded.length > then.stranded.length) return found("reach", true);
  if (exceeds(now.commitMs, then.commitMs, severeMs)) return found(slowPart, true);
  if (now.stranded.length < then.stranded.length) return undefined;
  if (exceeds(now.writeMs, then.writeMs, severeMs) || exceeds(diskMs, then.writeMs, severeDiskMs))
    return found(slowPart, true);
  const priority = members.priority(other) - members.priority(leader);
  if (priority !== 0 || (measured.isPreferred(leader) && !measured.isPreferred(other))) return undefined;
  if (measured.isPreferred(other) && !measured.isPreferred(leader))
    return advantageOf(leader, other, members, measured, wayBack) ? undefined : found("zone", false);
  return exceeds(now.writeMs, then.writeMs, clearMs) ? found(slowPart, false) : undefined;
}

interface Cost {
  readonly commitMs: number;
  readonly writeMs: number;
  readonly stranded: readonly NodeId[];
}

/**
 * A write waits for the leader's disk, for a quorum, and for the way from the caller's member to the leader. Of that way, only
 * what `rival` would save counts. Otherwise, one member that is far from both would hide their difference.
 */
function costOf(leader: NodeId, rival: NodeId, members: Members, measured: Measurements): Cost {
  const storedMs = (voter: NodeId): number =>
    measured.diskMs(voter) + (voter === leader ? 0 : measured.roundTripMs(leader, voter));
  const commitMs = Math.max(storedMs(leader), -reachedByQuorum(members, (voter) => -storedMs(voter)));
  const stranded: NodeId[] = [];
  let detoursMs = 0;
  for (const member of members.all) {
    if (member === leader || member === rival) continue;
    const [ms, rivalMs] = [measured.roundTripMs(leader, member), measured.roundTripMs(rival, member)];
    if (ms <= rivalMs) continue;
    if (ms === Number.POSITIVE_INFINITY) stranded.push(member);
    else if (!members.isWitness(member)) detoursMs += ms - rivalMs;
  }
  return { commitMs, writeMs: commitMs + detoursMs / members.all.length, stranded };
}
