import { grown, noInts, noUints } from "../columns.ts";
import { LeafIndex } from "./leaf-index.ts";

/** Values of `#homes` for replicas whose elements are in several leaves, and for replicas without elements. */
const SPREAD = -1;
const NOWHERE = 0;

/**
 * Maps elements to leaves of the span tree. If there are many writers, most of them have all their elements in one leaf, and
 * need only a few numbers. Other replicas have a LeafIndex.
 */
export class LeafIndexes {
  /** For each replica, the leaf of all its elements plus one, and the range of their sequence numbers. */
  #homes: Int32Array = noInts;
  #firsts: Uint32Array = noUints;
  #ends: Uint32Array = noUints;
  readonly #ranges: (LeafIndex | undefined)[] = [];

  /** The leaf of an element, which must have been assigned. O(log n). */
  find(replica: number, seq: number): number {
    const home = this.#homes[replica]!;
    return home === SPREAD ? this.#ranges[replica]!.find(seq) : home - 1;
  }

  /** Assigns the elements `[from, to)` of a replica to `leaf`. */
  assign(replica: number, from: number, to: number, leaf: number): void {
    if (replica >= this.#homes.length) this.#grow(replica + 1);
    const home = this.#homes[replica]!;
    if (home === SPREAD) {
      this.#ranges[replica]!.assign(from, to, leaf);
      return;
    }
    const first = this.#firsts[replica]!;
    const end = this.#ends[replica]!;
    if (home === NOWHERE || (from <= first && to >= end)) {
      this.#homes[replica] = leaf + 1;
      this.#firsts[replica] = from;
      this.#ends[replica] = to;
    } else if (home === leaf + 1) {
      this.#firsts[replica] = Math.min(from, first);
      this.#ends[replica] = Math.max(to, end);
    } else this.#spread(replica, end, home - 1).assign(from, to, leaf);
  }

  /** Extends the range of a replica's last elements to `to`. */
  extend(replica: number, to: number): void {
    if (this.#homes[replica] === SPREAD) this.#ranges[replica]!.extend(to);
    else this.#ends[replica] = to;
  }

  #spread(replica: number, end: number, leaf: number): LeafIndex {
    const ranges = new LeafIndex();
    // Assign from 0 on. Elements may be assigned in document order, so elements with lower numbers can still follow.
    ranges.assign(0, end, leaf);
    while (this.#ranges.length <= replica) this.#ranges.push(undefined);
    this.#ranges[replica] = ranges;
    this.#homes[replica] = SPREAD;
    return ranges;
  }

  #grow(size: number): void {
    this.#homes = grown(this.#homes, size);
    this.#firsts = grown(this.#firsts, size);
    this.#ends = grown(this.#ends, size);
  }
}
