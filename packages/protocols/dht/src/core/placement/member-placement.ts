import type { NodeId } from "@coterie/ports";
import type { Identifier } from "../identifiers.ts";
import { KnownRing } from "../known-ring.ts";
import { RangeSet } from "./range-set.ts";

/** The range of keys between two neighbouring positions on the ring. All its keys have the same owners. */
export interface Arc {
  readonly after: Identifier;
  readonly upTo: Identifier;
  /** The owners, followed by the nodes that would replace them. */
  readonly candidates: readonly NodeId[];
  readonly owners: readonly NodeId[];
  /** Other nodes that may have some of the arc's values: its owners, and its owners before the newest members joined. */
  readonly others: readonly NodeId[];
}

export function arc(
  between: Pick<Arc, "after" | "upTo" | "candidates">,
  { self, copies }: Pick<PlacementOptions, "self" | "copies">,
): Arc {
  const { candidates } = between;
  return {
    ...between,
    owners: candidates.slice(0, copies),
    others: candidates.filter((node) => node !== self),
  };
}

/** The owners of all keys, as one node sees them at one moment. */
export interface Placement {
  readonly self: NodeId;
  /** The members that this node sees. If there are none, it stores nothing. */
  readonly members: readonly NodeId[];
  /** Whether this node knows of no node to which it could send values, and cannot look one up. */
  readonly isEmpty: boolean;
  /** On a ring: whether there may be further nodes than `members`. */
  readonly isPartial?: boolean;
  /** Number of replicas of each key. */
  readonly holders: number;
  /** The arcs that this node owns. */
  readonly arcs: readonly Arc[];
  /** The same arcs as a set of identifiers. */
  readonly ownedRanges: RangeSet;
  /** The arc that contains an identifier. Undefined if its owners must be looked up on the ring. */
  arcOf(id: Identifier): Arc | undefined;
  /** The nodes to ask for a key, its owners first. Undefined if they must be looked up on the ring. */
  candidates(id: Identifier): readonly NodeId[] | undefined;
  /** The nodes that follow an arc's candidates. They may have its values if all candidates have joined at the same time. */
  beyond?(arc: Arc): readonly NodeId[];
  /** On a ring: whether a node is too far away to be among `members`, even if it is alive. */
  isDistant?(node: NodeId): boolean;
}

/** Computes the placement. A node that is leaving leaves out itself, and the other `leavers`. */
export type CurrentPlacement = (isLeaving: boolean, leavers?: ReadonlySet<NodeId>) => Placement;

/**
 * Positions per node on the ring. Must never change, because they determine where values are stored. The largest share of the
 * keys that a node gets is about 1.4 times the mean.
 */
const placesOfNode = 32;

/** Positions per copy at which earlier owners are sought. That finds them after the members have grown about tenfold. */
const placesBeyond = 20;

export function majority(count: number): number {
  return Math.floor(count / 2) + 1;
}

export interface PlacementOptions {
  readonly self: NodeId;
  readonly copies: number;
  /** The zone of a node, or `last` if it is unknown. Nodes of one zone may fail together, so copies are spread over zones. */
  readonly zoneOf: (node: NodeId, last: string) => string;
}

/** Placement if all members are known: a key belongs to the first nodes at or after its position, in different zones. */
export class MemberPlacement implements Placement {
  readonly self: NodeId;
  readonly members: readonly NodeId[];
  readonly copies: number;
  readonly arcs: readonly Arc[];
  readonly ownedRanges: RangeSet;
  readonly #options: PlacementOptions;
  readonly #ring: KnownRing;
  readonly #zones: ReadonlyMap<NodeId, string>;
  readonly #zoneCount: number;

  constructor(
    options: PlacementOptions,
    members: readonly NodeId[],
    ring: KnownRing = KnownRing.of(members, placesOfNode),
    last?: ReadonlyMap<NodeId, string>,
  ) {
    this.#options = options;
    this.self = options.self;
    this.members = members;
    this.copies = options.copies;
    this.#ring = ring;
    this.#zones = new Map(members.map((node) => [node, options.zoneOf(node, last?.get(node) ?? node)]));
    this.#zoneCount = new Set(this.#zones.values()).size;
    this.arcs = [...this.#ownArcs().values()];
    this.ownedRanges = this.arcs.reduce((all, { after, upTo }) => all.with(after, upTo), new RangeSet());
  }

  with(members: readonly NodeId[]): MemberPlacement {
    const [before, now] = [new Set(this.members), new Set(members)];
    const gone = this.members.filter((node) => !now.has(node));
    const come = members.filter((node) => !before.has(node));
    const ring = this.#ring.changed(KnownRing.of(gone, placesOfNode), KnownRing.of(come, placesOfNode));
    return new MemberPlacement(this.#options, members, ring, this.#zones);
  }

  /** Whether these are the same members, in any order, and still in the same zones. */
  isFor(members: readonly NodeId[]): boolean {
    const isSame = (node: NodeId): boolean => {
      const zone = this.#zones.get(node)!;
      return this.#zones.has(node) && String(this.#options.zoneOf(node, zone)) === String(zone);
    };
    return members.length === this.members.length && members.every(isSame);
  }

  get isEmpty(): boolean {
    return this.members.length === 0;
  }

  get holders(): number {
    return Math.min(this.copies, this.members.length);
  }

  /**
   * The owners, followed by the nodes that would replace them. The replacements are asked if an owner does not reply or is
   * still copying. They include the owners from before the newest member joined.
   */
  candidates(id: Identifier): readonly NodeId[] {
    return this.#nodes(id, 2 * this.copies);
  }

  beyond({ upTo, candidates }: Arc): readonly NodeId[] {
    const count = placesBeyond * this.copies;
    // The positions may skip an earlier owner. A small table can afford to ask all members.
    const nodes =
      this.members.length <= count
        ? this.members
        : this.#ring.successors(upTo, count).map(({ node }) => node);
    return [...new Set(nodes)].filter((node) => node !== this.self && !candidates.includes(node));
  }

  /** Chooses nodes in groups of `copies`, with different zones in each group where possible. */
  #nodes(id: Identifier, count: number): readonly NodeId[] {
    const chosen: NodeId[] = [];
    while (chosen.length < Math.min(count, this.members.length)) {
      const group = chosen.slice(chosen.length - (chosen.length % this.copies));
      const zones = group.map((node) => this.#zones.get(node));
      const isFree = (node: NodeId): boolean => !chosen.includes(node);
      const isApart = (node: NodeId): boolean => isFree(node) && !zones.includes(this.#zones.get(node));
      const apart = group.length < this.#zoneCount ? this.#ring.first(id, isApart) : undefined;
      chosen.push(apart ?? this.#ring.first(id, isFree)!);
    }
    return chosen;
  }

  arcOf(id: Identifier): Arc {
    const upTo = this.#ring.successors(id, 1)[0]!.id;
    return arc({ after: this.#ring.predecessor(upTo).id, upTo, candidates: this.candidates(upTo) }, this);
  }

  /** Collects the arcs before each position of this node, as long as the node is among their owners. */
  #ownArcs(): ReadonlyMap<Identifier, Arc> {
    const arcs = new Map<Identifier, Arc>();
    if (!this.members.includes(this.self)) return arcs;
    for (const { id } of KnownRing.of([this.self], placesOfNode).members) {
      let at = this.arcOf(id);
      while (at.owners.includes(this.self) && !arcs.has(at.upTo)) {
        arcs.set(at.upTo, at);
        at = this.arcOf(at.after);
      }
    }
    return arcs;
  }
}

/** Returns a function that computes the placement. It returns the same object until the members or their zones change. */
export function placementByMembers(
  options: PlacementOptions,
  members: () => readonly NodeId[],
): CurrentPlacement {
  let last = new MemberPlacement(options, []);
  return (isLeaving, leavers) => {
    const stays = (node: NodeId): boolean => !(isLeaving && node === options.self) && !leavers?.has(node);
    const present = [...new Set(members())].filter(stays);
    if (!last.isFor(present)) last = last.with(present);
    return last;
  };
}
