import { type CausalContext, causalContext, type Dot, type ReadonlyCausalContext } from "@coterie/clocks";
import { firstAtLeast, getOrCreate } from "../collections.ts";

/** A compact store for hundreds of thousands of dots: one column of counters per replica instead of one object per dot. */
export class DotColumns {
  readonly #columns = new Map<string, Column>();
  /** The last column used. Consecutive dots usually belong to the same replica, so the next dot needs no lookup. */
  #id = "";
  #last: Column | undefined;

  constructor(dots: Iterable<Dot> = []) {
    this.add(dots);
  }

  add(dots: Iterable<Dot>): void {
    for (const { id, counter } of dots) this.#of(id).add(counter);
  }

  /** Whether any of the dots is in this store. O(log n) each. */
  hasAny(dots: Iterable<Dot>): boolean {
    for (const { id, counter } of dots) if (this.#of(id).has(counter)) return true;
    return false;
  }

  /** Whether this store has a dot of a replica in a range. */
  hasWithin(id: string, from: number, to: number): boolean {
    const gaps = this.gapsIn(id, [from, to]);
    return gaps[0] !== from || gaps[1] !== to;
  }

  /** The dots of a context that are not in this store. Throws the context's TooLargeError if they form too many ranges. */
  missingFrom(context: ReadonlyCausalContext): CausalContext {
    const missing: Record<string, readonly number[]> = Object.create(null);
    for (const id of new Set([...context.vector.ids, ...context.cloud.keys()])) {
      const run = context.vector.get(id);
      const ranges = [...(run > 0 ? [1, run] : []), ...(context.cloud.get(id) ?? [])];
      const gaps = this.#of(id).gapsIn(ranges);
      if (gaps.length > 0) missing[id] = gaps;
    }
    return causalContext(missing);
  }

  /** The parts of a replica's ascending ranges, `[from, to, from, to, ...]`, that are not in this store. */
  gapsIn(id: string, ranges: readonly number[]): number[] {
    return this.#of(id).gapsIn(ranges);
  }

  #of(id: string): Column {
    if (this.#last !== undefined && id === this.#id) return this.#last;
    this.#id = id;
    this.#last = getOrCreate(this.#columns, id, () => new Column());
    return this.#last;
  }
}

/** The counters of one replica, sorted on demand. */
class Column {
  readonly #counters: number[] = [];
  #sorted: Float64Array | undefined;

  add(counter: number): void {
    this.#counters.push(counter);
    this.#sorted = undefined;
  }

  has(counter: number): boolean {
    const sorted = this.#inOrder();
    return sorted[firstAtLeast(sorted, counter)] === counter;
  }

  /** The parts of ascending ranges, `[from, to, from, to, ...]`, that are missing from this column, in the same format. */
  gapsIn(ranges: readonly number[]): number[] {
    const sorted = this.#inOrder();
    const gaps: number[] = [];
    for (let i = 0; i < ranges.length; i += 2) {
      let from = ranges[i]!;
      const to = ranges[i + 1]!;
      for (let at = firstAtLeast(sorted, from); at < sorted.length && sorted[at]! <= to; at++) {
        if (sorted[at]! > from) gaps.push(from, sorted[at]! - 1);
        from = sorted[at]! + 1;
      }
      if (from <= to) gaps.push(from, to);
    }
    return gaps;
  }

  #inOrder(): Float64Array {
    this.#sorted ??= Float64Array.from(this.#counters).sort();
    return this.#sorted;
  }
}
