import type { NodeId } from "@coterie/ports";
import type { Entry, Horizon, TableStatus } from "../../gen/dht.ts";
import type { Arc, Placement } from "../placement/member-placement.ts";
import type { RangeSet } from "../placement/range-set.ts";
import type { Horizons } from "../storage/horizons.ts";
import type { RangeReplica } from "../storage/range-replica.ts";

/** The comparison of an arc in one round. */
export class ArcComparison {
  readonly arc: Arc;
  /** Whether this node owns the arc. If not, it does not copy the values that it lacks. */
  readonly isOwned: boolean;
  /** The founding date of each peer's table, or 0 if the peer is incomplete. */
  readonly compared: Map<NodeId, number> = new Map();
  /** Each peer's horizons, where they or the entries differ from this node's. */
  readonly horizons: Map<NodeId, Horizon[]> = new Map();
  /** The date of each peer's earliest write that this node still lacks. */
  readonly lackedMs: Map<NodeId, number> = new Map();
  /** If this node is a former owner: the complete owners whose horizon is earlier than its own. */
  readonly lagging: Set<NodeId> = new Set();
  /** Whether this node has not received or kept all that the peers have shown, so that it needs another round. */
  isCutShort = false;

  constructor(arc: Arc, isOwned: boolean) {
    this.arc = arc;
    this.isOwned = isOwned;
  }

  lacks(peer: NodeId, wallMs: number): void {
    if (wallMs < (this.lackedMs.get(peer) ?? Number.POSITIVE_INFINITY)) this.lackedMs.set(peer, wallMs);
  }
}

/** One round of rebalancing: what it compares, and what it has found. */
export class Round {
  readonly placement: Placement;
  readonly comparisons: readonly ArcComparison[];
  /** Whether it compares all arcs, also those that were in sync. */
  readonly isOfAll: boolean;
  /** The order of the last entry when the round began. Later entries are not part of it. */
  readonly order: number;
  /** The replica's `oldMs` when the round began. */
  readonly oldMs: number;
  /** The replica's complete and inherited ranges then, and its horizons. */
  readonly held: RangeSet;
  readonly horizons: Horizons;
  /** Whether it asks the members for their status, also those that share no arc with this node. */
  polls = false;
  /** Whether it only asks the nodes that may have stood in for this one. */
  asksStandIns = false;
  missesNodes = false;
  hasNotified = false;
  /** The nodes that need another round, for example because they did not reply or had no room. They get no further values. */
  readonly silent: Set<NodeId> = new Set();
  /** The silent nodes that do not even exchange deletions. They are not asked again in this round. */
  readonly unreachable: Set<NodeId> = new Set();
  /** The status in each node's first reply. */
  readonly tables: Map<NodeId, TableStatus> = new Map();
  /** The keys whose entries a peer could not merge. */
  readonly unmerged: Set<string> = new Set();
  /** The keys whose values a peer has refused, with a test of whether it would still refuse a later entry. */
  readonly refused: Map<string, (entry: Entry) => boolean> = new Map();
  /** For this node's tombstones, the number of complete owners that have dropped them. */
  readonly droppedBy: Map<Entry, number> = new Map();
  /** For this node's values, the number of complete owners that lack them and have no room. */
  readonly declinedBy: Map<Entry, number> = new Map();
  /** Whether this node could not store a value that it has fetched. */
  isShortOfRoom = false;

  constructor(
    replica: RangeReplica,
    placement: Placement,
    comparisons: readonly ArcComparison[],
    isOfAll: boolean,
  ) {
    this.placement = placement;
    this.comparisons = comparisons;
    this.isOfAll = isOfAll;
    this.order = replica.store.order;
    this.oldMs = replica.oldMs;
    this.held = replica.held;
    this.horizons = replica.horizons;
  }

  /** The owners that have yet to reach this node's horizon. */
  get lagging(): ReadonlySet<NodeId> {
    return new Set(this.comparisons.flatMap(({ lagging }) => [...lagging]));
  }

  otherOwners({ owners }: Arc): readonly NodeId[] {
    return owners.filter((node) => node !== this.placement.self);
  }

  /** The founding dates from those of the nodes that have replied throughout the round. */
  said({ compared }: ArcComparison, nodes: readonly NodeId[]): readonly number[] {
    return nodes.filter((node) => !this.unreachable.has(node)).flatMap((node) => compared.get(node) ?? []);
  }

  /** Whether the arc has at least `count` owners, and all others are complete and have taken all values. */
  hasReachedOwners({ arc, compared }: ArcComparison, count: number): boolean {
    if (!this.otherOwners(arc).every((node) => !this.silent.has(node) && compared.get(node))) return false;
    return arc.owners.length >= count;
  }
}

/** The earliest founding date, or 0 if there is none. */
export function oldest(foundedAt: readonly number[]): number {
  const known = foundedAt.filter((one) => one > 0);
  return known.length === 0 ? 0 : Math.min(...known);
}

/** A peer's list, which begins empty. */
export function listIn<Item>(byPeer: Map<NodeId, Item[]>, peer: NodeId): Item[] {
  if (!byPeer.has(peer)) byPeer.set(peer, []);
  return byPeer.get(peer)!;
}
