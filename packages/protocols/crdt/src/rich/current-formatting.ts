import type { Changes } from "../sequence/events/changes.ts";
import type { Sequence } from "../sequence/sequence.ts";
import type { Anchor } from "./mark.ts";
import type { AppliedMark, RichUnits } from "./rich-units.ts";
import { type FormattedRange, type Interval, runsOf } from "./runs.ts";

const BUCKET_SIZE = 64;

/** A mark's cached positions, relative to its bucket's offset. NaN means that a position must be looked up again. */
interface Cached {
  readonly mark: AppliedMark;
  from: number;
  to: number;
}

/** Marks that are close to each other. None of them starts before `from` or ends after `to`. */
interface Bucket {
  readonly marks: Cached[];
  from: number;
  to: number;
  offset: number;
}

/**
 * The current formatting of a text. While the text has listeners, the positions of its marks are cached in buckets. When the
 * text changes, later buckets are shifted as a whole, and only positions directly at the change are looked up again. Without the
 * cache, each edit of a text with thousands of marks would have to look up all of them.
 */
export class CurrentFormatting {
  readonly #sequence: Sequence;
  readonly #units: RichUnits;
  readonly #changes: Changes<string>;
  readonly #snap: (index: number) => number;
  #buckets: Bucket[] = [];
  /** The number of cached marks, and that number when the buckets were last sorted. */
  #count = 0;
  #sortedCount = 0;
  #listeningPeriod = 0;

  /** `snap` must return the index before the pair for an index inside a surrogate pair, and any other index unchanged. */
  constructor(
    sequence: Sequence,
    units: RichUnits,
    changes: Changes<string>,
    snap: (index: number) => number,
  ) {
    this.#sequence = sequence;
    this.#units = units;
    this.#changes = changes;
    this.#snap = snap;
  }

  /** A range, split into parts whose characters have equal formatting. */
  ranges(from: number, to: number): FormattedRange[] {
    const { replicas } = this.#sequence;
    return runsOf(this.marks(from, to), from, to, replicas);
  }

  /** The marks that overlap a range, with their current positions. */
  marks(from: number, to: number): Interval[] {
    const { listeningPeriods, hasListeners, steps } = this.#changes;
    if (!hasListeners || listeningPeriods !== this.#listeningPeriod) {
      this.#buckets = [];
      this.#count = this.#sortedCount = 0;
      this.#listeningPeriod = listeningPeriods;
      steps.onStep = (index, removed, inserted) => this.#shift(index, removed, inserted);
    }
    const found: Interval[] = [];
    const add = (mark: AppliedMark, start: number, end: number): void => {
      if (start < to && end > from) found.push({ from: start, to: Math.min(end, to), mark });
    };
    if (!hasListeners) {
      for (const mark of this.#units.marks) {
        const start = this.#indexOf(mark.start, 0);
        if (start < to) add(mark, start, this.#indexOf(mark.end, Infinity));
      }
      return found;
    }
    this.#cacheNewMarks();
    for (const bucket of this.#buckets) {
      if (bucket.from >= to || bucket.to <= from) continue;
      this.#refresh(bucket);
      for (const one of bucket.marks) add(one.mark, one.from, one.to);
    }
    return found;
  }

  #cacheNewMarks(): void {
    const all = this.#units.marks;
    while (this.#count < all.length) this.#append({ mark: all[this.#count++]!, from: NaN, to: NaN });
    if (this.#count - this.#sortedCount < BUCKET_SIZE + this.#sortedCount / 8) return;
    const cached = this.#buckets.flatMap((bucket) => this.#refresh(bucket).marks);
    this.#buckets = [];
    this.#sortedCount = this.#count;
    for (const one of cached.sort((a, b) => a.from - b.from)) this.#append(one);
  }

  /** Adds a mark whose positions are unknown or absolute. In the second case, the last bucket has no offset. */
  #append(one: Cached): void {
    const last = this.#buckets.at(-1);
    if (last === undefined || last.marks.length === BUCKET_SIZE)
      this.#buckets.push({ marks: [one], from: -Infinity, to: Infinity, offset: 0 });
    else {
      last.marks.push(one);
      last.from = -Infinity;
      last.to = Infinity;
    }
  }

  /** Makes all positions of a bucket known and absolute, and its bounds exact. */
  #refresh(bucket: Bucket): Bucket {
    const { offset } = bucket;
    let [from, to] = [Infinity, 0];
    for (const one of bucket.marks) {
      one.from = Number.isNaN(one.from) ? this.#indexOf(one.mark.start, 0) : one.from + offset;
      one.to = Number.isNaN(one.to) ? this.#indexOf(one.mark.end, Infinity) : one.to + offset;
      from = Math.min(from, one.from, one.to);
      to = Math.max(to, one.from, one.to);
    }
    bucket.from = from;
    bucket.to = to;
    bucket.offset = 0;
    return bucket;
  }

  rangeOf({ start, end }: AppliedMark): [from: number, to: number] {
    return [this.#indexOf(start, 0), this.#indexOf(end, this.#sequence.length)];
  }

  #shift(index: number, removed: number, inserted: number): void {
    const growth = inserted - removed;
    for (const bucket of this.#buckets) {
      if (bucket.to < index) continue;
      if (bucket.from > index + removed) {
        bucket.offset += growth;
        bucket.from += growth;
        bucket.to += growth;
        continue;
      }
      const start = index - bucket.offset;
      const shifted = (at: number): number => (at > start + removed ? at + growth : at < start ? at : NaN);
      for (const one of bucket.marks) {
        one.from = shifted(one.from);
        one.to = shifted(one.to);
      }
      // A position inside a surrogate pair counts as the position before it.
      bucket.from = Math.min(bucket.from, index - 1);
      bucket.to = Math.max(bucket.to + growth, index + inserted);
    }
  }

  #indexOf({ side, element }: Anchor, without: number): number {
    if (element === undefined) return without;
    const { tree, replicas } = this.#sequence;
    tree.seekElement(replicas.find(element.replica)!, element.seq);
    const index = tree.index();
    return this.#snap(side === "after" && !tree.removed ? index + 1 : index);
  }
}
