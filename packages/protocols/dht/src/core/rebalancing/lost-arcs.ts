import { type Identifier, isUpTo } from "../identifiers.ts";
import type { Arc, Placement } from "../placement/member-placement.ts";
import type { RangeReplica } from "../storage/range-replica.ts";

/** Finds the arcs that other nodes own now, but for which this node is still authoritative or has values. */
export class LostArcs {
  readonly #replica: RangeReplica;
  /** Looks up the owners of an identifier on the ring, and passes them to `learn`. */
  readonly #seek: (id: Identifier) => void;
  /** Arcs whose owners were looked up, for the next round. */
  #learned: readonly Arc[] = [];
  /** Results of earlier lookups, kept until all owners are known. Otherwise two arcs would be looked up in turns without a pause. */
  #retained: readonly Arc[] = [];
  #isSeeking = false;
  /** Whether the last result omits values because their owners are unknown. */
  omitsValues = false;

  constructor(replica: RangeReplica, seek: (id: Identifier) => void) {
    this.#replica = replica;
    this.#seek = seek;
  }

  get hasLearned(): boolean {
    return this.#learned.length > 0;
  }

  /** Call when the owners have changed. */
  forget(): void {
    this.#learned = [];
    this.#retained = [];
  }

  /** `arc` is undefined if the owners could not be found. */
  learn(arc: Arc | undefined): void {
    this.#isSeeking = false;
    if (arc === undefined) this.#retained = [];
    else this.#learned = [...this.#learned, arc];
  }

  find(placement: Placement): readonly Arc[] {
    const arcs = new Map<Identifier, Arc>();
    const learned = [...this.#learned, ...this.#retained];
    this.#learned = [];
    this.omitsValues = false;
    if (placement.isEmpty) return [];
    const add = (id: Identifier): Arc | undefined => {
      const arc = placement.arcOf(id) ?? learned.find(({ after, upTo }) => isUpTo(id, after, upTo));
      if (arc) arcs.set(arc.upTo, arc);
      else this.#findRoute(id);
      return arc;
    };
    const { ownedRanges, arcs: owned } = placement;
    const lost = owned.reduce((left, { after, upTo }) => left.without(after, upTo), this.#replica.held);
    for (const { from, to } of lost.spans)
      for (let id = from; id < to;) {
        const upTo = add(id)?.upTo ?? to;
        id = upTo < id ? to : upTo + 1;
      }
    let last: Arc | undefined;
    for (const span of ownedRanges.gaps())
      for (const { id } of this.#replica.store.in(span))
        if (last === undefined || !isUpTo(id, last.after, last.upTo)) last = add(id);
    this.#retained = this.#isSeeking ? learned.filter((arc) => arcs.get(arc.upTo) === arc) : [];
    return [...arcs.values()];
  }

  /** Looks up one identifier at a time, because each result covers a whole range. */
  #findRoute(id: Identifier): void {
    this.omitsValues = true;
    if (this.#isSeeking) return;
    this.#isSeeking = true;
    this.#seek(id);
  }
}
