import type { NodeId } from "@coterie/ports";
import { distance, type Identifier, identifierBits, identifierOf, isUpTo } from "../identifiers.ts";
import {
  type Arc,
  arc,
  type CurrentPlacement,
  type Placement,
  type PlacementOptions,
} from "./member-placement.ts";
import { RangeSet } from "./range-set.ts";

/** The neighbours of a node on its ring, nearest first. Both lists are empty if the node is not a member. */
export interface Neighbours {
  readonly before: readonly NodeId[];
  readonly after: readonly NodeId[];
}

type RingOptions = Pick<PlacementOptions, "self" | "copies">;

/**
 * Placement on a Chord ring, where a node only knows its neighbours. A key belongs to the first nodes at or after its position.
 * The owners of more distant keys must be looked up.
 */
export class RingPlacement implements Placement {
  readonly self: NodeId;
  readonly copies: number;
  readonly members: readonly NodeId[];
  readonly isEmpty: boolean;
  readonly arcs: readonly Arc[];
  readonly ownedRanges: RangeSet;
  /** The known part of the ring in order. On a small ring nodes may appear twice. */
  readonly #line: readonly NodeId[];
  readonly #places: readonly Identifier[];

  constructor(
    { self, copies }: RingOptions,
    { before, after }: Neighbours,
    isLeaving: boolean,
    leavers?: ReadonlySet<NodeId>,
  ) {
    this.self = self;
    this.copies = copies;
    const id = identifierOf(self);
    // On a small ring this node appears again after all others.
    const round = 2 ** identifierBits;
    const isThere = (node: NodeId): boolean => !(isLeaving && node === self) && !leavers?.has(node);
    const behind = inOrder(before.filter(isThere), (node) => distance(identifierOf(node), id) || round);
    const ahead = inOrder(after.filter(isThere), (node) => distance(id, identifierOf(node)) || round);
    this.#line = [...behind.toReversed(), ...(isLeaving ? [] : [self]), ...ahead];
    this.#places = this.#line.map((node) => identifierOf(node));
    // Even if all neighbours are leaving, they still answer lookups.
    this.isEmpty = before.length + after.length === 0;
    this.members = this.isEmpty ? [] : [...new Set(this.#line)];
    this.arcs = isLeaving || this.isEmpty ? [] : this.#ownArcs(behind.length);
    this.ownedRanges = this.arcs.reduce((all, { after, upTo }) => all.with(after, upTo), new RangeSet());
  }

  /** A ring always has more members than copies. */
  get holders(): number {
    return this.copies;
  }

  /** The known part is the whole ring only if its ends overlap. */
  get isPartial(): boolean {
    return this.isEmpty || this.members.length >= this.#line.length;
  }

  arcOf(id: Identifier): Arc | undefined {
    const at = this.#places.findIndex((place, i) => i > 0 && isUpTo(id, this.#places[i - 1]!, place));
    const found = at < 0 ? undefined : this.#arcAt(at);
    // Callers need at least one candidate besides the owners, because a new owner may still be copying.
    return found && found.candidates.length > this.copies ? found : undefined;
  }

  candidates(id: Identifier): readonly NodeId[] | undefined {
    return this.arcOf(id)?.candidates;
  }

  isDistant(node: NodeId): boolean {
    // Without all its arcs, this node does not know all its neighbours yet.
    if (this.arcs.length < this.copies) return false;
    const id = identifierOf(node);
    return !this.#places.some((place, i) => i > 0 && isUpTo(id, this.#places[i - 1]!, place));
  }

  #arcAt(at: number): Arc {
    const [after, upTo] = [this.#places[at - 1]!, this.#places[at]!];
    const candidates = [...new Set(this.#line.slice(at))].slice(0, 2 * this.copies);
    return arc({ after, upTo, candidates }, this);
  }

  /** Collects the arcs before this node's position, as long as the node is among their owners. */
  #ownArcs(own: number): readonly Arc[] {
    const arcs: Arc[] = [];
    for (let at = own; at > 0 && !(at < own && this.#line[at] === this.self); at--) {
      const one = this.#arcAt(at);
      if (!one.owners.includes(this.self)) break;
      arcs.push(one);
    }
    return arcs;
  }
}

/** Removes nodes that are out of order. Pointers may be wrong for a while when nodes join and leave. */
function inOrder(nodes: readonly NodeId[], far: (node: NodeId) => number): readonly NodeId[] {
  let last = 0;
  return nodes.filter((node) => {
    const isFarther = far(node) > last;
    if (isFarther) last = far(node);
    return isFarther;
  });
}

/** Returns a function that computes the placement. It returns the same object until the neighbours change. */
export function placementByNeighbours(options: RingOptions, neighbours: () => Neighbours): CurrentPlacement {
  let last = new RingPlacement(options, { before: [], after: [] }, false);
  let lastState = "";
  return (isLeaving, leavers) => {
    const now = neighbours();
    // A more distant node that is leaving changes the owners too.
    const state = JSON.stringify([now.before, now.after, isLeaving, leavers?.size]);
    if (state !== lastState) last = new RingPlacement(options, now, isLeaving, leavers);
    lastState = state;
    return last;
  };
}
