import type { NodeId } from "@coterie/ports";
import { shardNames } from "@coterie/store/internal/face";
import type { KnownNode, VoterSettings } from "./next-change.ts";

/** A node that holds replicas of the store's shards. */
export interface ShardNode {
  readonly id: NodeId;
  readonly zone?: string | undefined;
}

/** How the store is divided. */
export interface ShardCounts {
  readonly shards: number;
  readonly replicas: number;
}

/** Every node computes the places of all replicas from this plan. */
export interface Sharding extends ShardCounts {
  /** In the order of their ids. */
  readonly nodes: readonly ShardNode[];
}

export const countsOf = (sharding: ShardCounts | undefined): ShardCounts | undefined =>
  sharding && { shards: sharding.shards, replicas: sharding.replicas };

/** The replicated groups of these services. */
export function groupsOf(services: readonly string[], counts: ShardCounts | undefined): string[] {
  return services.flatMap((name) =>
    name === "documents" ? [] : name === "store" ? shardNames(name, counts?.shards ?? 1) : name,
  );
}

/** How a restored store is divided. It may get more shards than its backup has, but not fewer. */
export function restoredCounts(
  stored: ShardCounts | undefined,
  wanted: ShardCounts | undefined,
): ShardCounts | undefined {
  return stored && wanted
    ? { ...wanted, shards: Math.max(stored.shards, wanted.shards) }
    : (stored ?? wanted);
}

/**
 * The nodes that should hold the shards next, and the reason; undefined if they stay the same. Nodes come and go by the rules for
 * voters. The list never becomes shorter than `replicas`, and it first grows once there are that many nodes.
 */
export function nextShardNodes(
  { nodes: planned, replicas }: Sharding,
  nodes: readonly KnownNode[],
  { steadyMs, replaceAfterMs }: VoterSettings,
): { readonly nodes: readonly ShardNode[]; readonly reason: string } | undefined {
  const known = new Map(nodes.map((node) => [node.id, node]));
  const isPlanned = (id: NodeId): boolean => planned.some((node) => node.id === id);
  const hasDisks = nodes.some(({ hasDisk }) => hasDisk);
  const isUnfit = (id: NodeId): boolean =>
    known.get(id)?.isLeaving === true || (hasDisks && known.get(id)?.hasDisk === false);
  const isLost = (id: NodeId): boolean => {
    const { isAlive = false, forMs = replaceAfterMs } = known.get(id) ?? {};
    return !isAlive && forMs >= replaceAfterMs;
  };
  // A node that fails again and again must not move data each time that it starts.
  const isSteady = ({ isAlive, forMs, wasAway }: KnownNode): boolean =>
    isAlive && forMs >= (wasAway ? replaceAfterMs : steadyMs);
  const joining = nodes.filter((node) => !isPlanned(node.id) && !isUnfit(node.id) && isSteady(node));
  const unwanted = [
    ...planned.filter(({ id }) => isUnfit(id)),
    ...planned.filter(({ id }) => !isUnfit(id) && isLost(id)),
  ];
  const spare = planned.length + joining.length - replicas;
  if (spare < 0) return undefined;
  const leaving = unwanted.slice(0, spare);
  const next = [...planned.filter((node) => !leaving.includes(node)), ...joining]
    .map(({ id, zone }) => ({ id, zone: known.get(id)?.isAlive ? known.get(id)!.zone : zone }))
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  const moved = next.filter(({ id, zone }) => planned.some((node) => node.id === id && node.zone !== zone));
  const reasons = [
    ...joining.map(({ id }) => `${id} has joined`),
    ...leaving.map(
      ({ id }) =>
        `${id} ${known.get(id)?.isLeaving ? "leaves the cluster" : isLost(id) ? "does not answer" : "has no disk"}`,
    ),
    ...moved.map(({ id }) => `the zone of ${id} is ${known.get(id)!.zone ?? "unknown"}`),
  ];
  return reasons.length === 0 ? undefined : { nodes: next, reason: reasons.join(", ") };
}
