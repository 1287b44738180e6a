import type { NodeId } from "@coterie/ports";
import { chooseVoters, moveBetweenZones, moveIntoZone } from "./zones.ts";

/** A node as gossip and the cluster's record describe it. */
export interface KnownNode {
  readonly id: NodeId;
  readonly isAlive: boolean;
  /** How long the node has been alive, or has failed, in milliseconds. */
  readonly forMs: number;
  /** Whether the node was told to leave the cluster. */
  readonly isLeaving: boolean;
  /** Whether the node has almost all of the group's log. A voter that is far behind would delay writes. */
  readonly hasCaughtUp: boolean;
  /** Whether the node keeps its data when it stops. Undefined if gossip does not know the node. */
  readonly hasDisk?: boolean | undefined;
  /** Nodes of one zone may fail together. */
  readonly zone?: string | undefined;
  /** Whether the node is back from a failure that was long enough to cost a voter its vote. */
  readonly wasAway?: boolean | undefined;
  readonly isLeader?: boolean | undefined;
}

/** The members of a group. Learners have all data and no vote. */
export interface GroupMembers {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
}

export interface VoterSettings {
  /** How many nodes vote once there are enough of them. */
  readonly votersMax: number;
  /** How long a node must be alive before it gets a vote. */
  readonly steadyMs: number;
  /** How long a voter must have failed before another node gets its vote. It must be longer than a restart takes. */
  readonly replaceAfterMs: number;
  /** How long a node without a vote must have failed before it is removed. */
  readonly forgetAfterMs: number;
  /** The zone that should lead, and therefore needs a voter. */
  readonly preferredZone?: string | undefined;
}

/** A change of a group's members, and the reason for it. */
export type Change = { readonly reason: string } & (
  | { readonly type: "add" | "remove"; readonly node: NodeId }
  | { readonly type: "replace"; readonly leaving: NodeId; readonly joining: NodeId }
  | { readonly type: "voters"; readonly voters: readonly NodeId[] }
);

/**
 * The next change that a group's members need; undefined if there is none. All nodes become members. An odd number of them vote:
 * one as long as there are fewer than three nodes, because a group of two stops when either of them fails. A failed voter is
 * replaced, never only removed, so that the number of failures which the group survives does not decrease.
 *
 * If several nodes could get a vote, those in the zone with the fewest voters are first, then `preferred` nodes, and then nodes by
 * their names. If nothing else is to be done, the votes move to the `preferred` nodes, so that all groups need the same nodes. Only
 * the group without `preferred` moves votes between zones, so that two leaders never undo each other's changes.
 *
 * Nodes without a disk vote only in a group that has no node with a disk, because their votes are lost when they stop.
 */
export function nextChange(
  { voters, learners }: GroupMembers,
  nodes: readonly KnownNode[],
  settings: VoterSettings,
  preferred?: readonly NodeId[],
): Change | undefined {
  const known = new Map(nodes.map((node) => [node.id, node]));
  const hasDisks = nodes.some(
    ({ id, hasDisk, isAlive }) => hasDisk && (voters.includes(id) || (isAlive && learners.includes(id))),
  );
  const lacksDisk = (id: NodeId): boolean => hasDisks && known.get(id)?.hasDisk === false;
  const mayVote = ({ id, isAlive, isLeaving }: KnownNode): boolean => isAlive && !isLeaving && !lacksDisk(id);
  const isPreferred = (id: NodeId): boolean => preferred?.includes(id) === true;
  const byPreference = (a: NodeId, b: NodeId): number =>
    Number(isPreferred(b)) - Number(isPreferred(a)) || (a < b ? -1 : 1);
  const zoneOf = (id: NodeId): string | undefined => known.get(id)?.zone;
  const successorOf = (voter: NodeId, among: readonly NodeId[]): NodeId | undefined => {
    const others = voters.filter((id) => id !== voter);
    return chooseVoters(1, among, others, zoneOf)[0];
  };
  const candidates = nodes.filter((node) => learners.includes(node.id) && mayVote(node));
  const idsOf = (some: readonly KnownNode[]): NodeId[] => some.map(({ id }) => id).sort(byPreference);
  const spares = idsOf(
    candidates.filter(({ forMs, hasCaughtUp }) => forMs >= settings.steadyMs && hasCaughtUp),
  );

  const isMember = (id: NodeId): boolean => voters.includes(id) || learners.includes(id);
  const added = nodes.find(({ id, isAlive, isLeaving }) => isAlive && !isLeaving && !isMember(id));
  if (added) return { type: "add", node: added.id, reason: `${added.id} has joined` };

  const leaving = voters.find((id) => known.get(id)?.isLeaving);
  if (leaving !== undefined) {
    const reason = `${leaving} leaves the cluster`;
    // The leaving node waits, so its vote may go to a node that has just started.
    const joining = successorOf(leaving, spares) ?? successorOf(leaving, idsOf(candidates));
    // The group takes no writes while a majority of its voters needs one that is late.
    const isReady = (id: NodeId): boolean => {
      const node = known.get(id);
      return node?.isAlive === true && (node.hasCaughtUp || node.isLeader === true);
    };
    const needsJoining = voters.filter((id) => id !== leaving && isReady(id)).length * 2 <= voters.length;
    if (joining !== undefined && (isReady(joining) || !needsJoining))
      return { type: "replace", leaving, joining, reason };
    // A node that is up will soon be able to take the vote.
    if (
      nodes.some(
        ({ id, isAlive, isLeaving }) => isAlive && !isLeaving && learners.includes(id) && !lacksDisk(id),
      )
    )
      return undefined;
    const staying = voters.filter((id) => !known.get(id)?.isLeaving && !lacksDisk(id)).sort(byPreference);
    // A voter that is down keeps its vote, unless the number of voters must be made odd.
    const alive = staying.filter((id) => known.get(id)?.isAlive);
    const next = [...new Set([...alive.filter(isReady), ...alive, ...staying])].slice(
      0,
      oddUpTo(staying.length),
    );
    if (alive.length > 0) return { type: "voters", voters: next, reason };
  }

  // A process without a disk may have the id of a voter that is only restarting, so a majority with disks does not shrink.
  const volatile = voters.find(lacksDisk);
  const withDisk = voters.filter((id) => !lacksDisk(id)).sort(byPreference);
  if (volatile !== undefined && (spares.length > 0 || withDisk.length * 2 <= voters.length)) {
    const durable = [...withDisk, ...spares];
    const isUp = (id: NodeId): boolean => known.get(id)?.isAlive === true;
    const count = Math.min(voters.length, durable.length);
    const next = [...new Set([...durable.filter(isUp), ...durable])].slice(0, oddUpTo(count));
    if (durable.some(isUp)) return { type: "voters", voters: next, reason: `${volatile} has no disk` };
  }

  const silent = voters.find((id) => {
    const node = known.get(id);
    return node !== undefined && !node.isAlive && node.forMs >= settings.replaceAfterMs;
  });
  if (silent !== undefined && spares.length > 0) {
    const seconds = Math.floor(known.get(silent)!.forMs / 1_000);
    const reason = `${silent} has not answered for ${seconds} s`;
    return { type: "replace", leaving: silent, joining: successorOf(silent, spares)!, reason };
  }

  const wanted = Math.min(settings.votersMax, oddUpTo(voters.length + spares.length));
  if (wanted > voters.length)
    return {
      type: "voters",
      voters: [...voters, ...chooseVoters(wanted - voters.length, spares, voters, zoneOf)],
      reason: `there are ${voters.length + spares.length} nodes`,
    };

  const gone = learners.find((id) => {
    const node = known.get(id);
    if (node === undefined || node.isLeaving) return true;
    return !node.isAlive && (node.forMs >= settings.forgetAfterMs || lacksDisk(id));
  });
  if (gone !== undefined) {
    const reason = known.get(gone)?.isLeaving
      ? `${gone} leaves the cluster`
      : `${gone} ${lacksDisk(gone) ? "has stopped, and has no disk" : "has been down for long"}`;
    return { type: "remove", node: gone, reason };
  }

  if (preferred === undefined) return spreadOverZones(voters, spares, known, settings);
  const other = voters.find((id) => !isPreferred(id));
  const joining = other && successorOf(other, spares.filter(isPreferred));
  if (other === undefined || joining === undefined) return undefined;
  const next = voters.map((id) => (id === other ? joining : id));
  return { type: "voters", voters: next, reason: `${joining} votes in the other groups` };
}

/** Moves a vote to a zone with fewer voters. This is never urgent, so it waits until no voter is down or has just started. */
function spreadOverZones(
  voters: readonly NodeId[],
  spares: readonly NodeId[],
  known: ReadonlyMap<NodeId, KnownNode>,
  { steadyMs, replaceAfterMs, preferredZone }: VoterSettings,
): Change | undefined {
  const isUpFor = (id: NodeId, ms: number): boolean =>
    known.get(id)?.isAlive === true && known.get(id)!.forMs >= ms;
  if (!voters.every((id) => isUpFor(id, steadyMs))) return undefined;
  // A node that fails again and again must not take a vote each time that it starts.
  const reliable = spares.filter((id) => !known.get(id)!.wasAway || isUpFor(id, replaceAfterMs));
  const leads = (id: NodeId): number => Number(known.get(id)!.isLeader ?? false);
  const leaderLast = voters.toSorted((a, b) => leads(a) - leads(b) || (a < b ? 1 : -1));
  const zoneOf = (id: NodeId): string | undefined => known.get(id)!.zone;
  const wished = preferredZone ? moveIntoZone(preferredZone, leaderLast, reliable, zoneOf) : undefined;
  const move = wished ?? moveBetweenZones(leaderLast, reliable, zoneOf);
  if (move === undefined) return undefined;
  const reason = wished
    ? `the preferred zone ${preferredZone} had no voter`
    : `zone ${zoneOf(move.to)} had fewer voters than zone ${zoneOf(move.from)}`;
  return { type: "voters", voters: voters.map((id) => (id === move.from ? move.to : id)), reason };
}

/** The largest odd number up to `count`. */
export const oddUpTo = (count: number): number => count - ((count + 1) % 2);
