import { Rendezvous } from "../strategies/rendezvous.ts";

/** A node that can hold replicas. */
export interface Candidate {
  readonly id: string;
  /** The node's address, if other nodes do not know it. */
  readonly address?: string | undefined;
  /** Nodes in the same zone may fail together. The replicas of a shard are spread over zones. */
  readonly zone?: string | undefined;
}

/**
 * The nodes that should hold each shard. Every node computes the same result. No node gets more than its share of the replicas.
 * When a node joins or leaves, few replicas move between the other nodes. Each shard selects the first nodes with free
 * capacity, in the order of its rendezvous hash (Thaler and Ravishankar, 1998).
 */
export function placeReplicas(
  groups: readonly string[],
  nodes: readonly Candidate[],
  replicas: number,
): readonly (readonly string[])[] {
  const count = Math.min(replicas, nodes.length);
  const share = Math.ceil((groups.length * count) / nodes.length);
  const ranked = new Rendezvous(nodes.map(({ id }) => id));
  const zones = new Map(nodes.map(({ id, zone }) => [id, zone ?? id]));
  const held = new Map<string, number>();
  return groups.map((group) => {
    const preferred = ranked.owners(group, nodes.length);
    const chosen: string[] = [];
    const choose = (mayTake: (id: string) => boolean): void => {
      for (const id of preferred)
        if (chosen.length < count && !chosen.includes(id) && mayTake(id)) chosen.push(id);
    };
    const hasRoom = (id: string): boolean => (held.get(id) ?? 0) < share;
    const isApart = (id: string): boolean => chosen.every((other) => zones.get(other) !== zones.get(id));
    choose((id) => hasRoom(id) && isApart(id));
    choose(isApart);
    choose(hasRoom);
    choose(() => true);
    for (const id of chosen) held.set(id, (held.get(id) ?? 0) + 1);
    return chosen;
  });
}
