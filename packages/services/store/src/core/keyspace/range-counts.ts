import type { KeyRange } from "../key-range.ts";

/** The number of listings that can be continued without counting again. */
const rememberedMax = 256;

/**
 * Remembers how many keys follow a page. The next page of a listing starts after the last key and has the same revision, so a
 * whole listing counts its range only once. This is a cache of one member, and not part of the replicated state.
 */
export class RangeCounts {
  readonly #counts: Map<string, number> = new Map();

  /** Returns the remembered count, and forgets it. */
  take(keys: KeyRange, revision: number): number | undefined {
    const name = nameOf(keys, revision);
    const count = this.#counts.get(name);
    this.#counts.delete(name);
    return count;
  }

  remember(keys: KeyRange, revision: number, count: number): void {
    if (this.#counts.size >= rememberedMax) this.#counts.delete(this.#counts.keys().next().value!);
    this.#counts.set(nameOf(keys, revision), count);
  }

  clear(): void {
    this.#counts.clear();
  }
}

const nameOf = ({ from, to }: KeyRange, revision: number): string => JSON.stringify([revision, from, to]);
