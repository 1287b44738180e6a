import type { Posting, Sorted } from "../collections.ts";

const width = 32;
const rankMax = 2 ** 48;
const rankOf = (id: number): number => rankMax - Math.floor(id / width);
const bitOf = (id: number): number => 1 << (id % width);

/** The terms of the index. Files contain these texts. */
export const terms = {
  state: (state: string, queue = ""): string => `${state[0]}${queue}`,
  tag: (tag: string): string => `#${tag}`,
  /** The messages that were put with this id, and no longer hold it. A dead letter counts as ended. */
  unfinishedId: (queue: string, id: string): string => `~${queue.length} ${queue}${id}`,
  endedId: (queue: string, id: string): string => `@${queue.length} ${queue}${id}`,
  /** The dead letters with this id that are not superseded. */
  retriableId: (queue: string, id: string): string => `!${queue.length} ${queue}${id}`,
  /** The outcomes that are kept only for their callers. */
  outcome: "!",
  /** Lists the blocks of a queue, all under the id 0. */
  blocks: (queue: string): string => `=${queue}`,
};

/** The ids of the messages that have each term, from the highest to the lowest. */
export class Postings {
  readonly #all: Sorted<Posting, number>;

  constructor(all: Sorted<Posting, number>) {
    this.#all = all;
  }

  get size(): number {
    return this.#all.size;
  }

  add(term: string, id: number, block: number): void {
    const key = { term, rank: rankOf(id), block };
    this.#all.set(key, (this.#all.get(key) ?? 0) | bitOf(id));
  }

  delete(term: string, id: number, block: number): void {
    const key = { term, rank: rankOf(id), block };
    const bits = (this.#all.get(key) ?? 0) & ~bitOf(id);
    if (bits === 0) this.#all.delete(key);
    else this.#all.set(key, bits);
  }

  /** Deletes the entries of a block that is dropped, for this term and these ids. */
  deleteAll(term: string, ids: readonly number[], block: number): void {
    for (const rank of new Set(ids.map(rankOf))) this.#all.delete({ term, rank, block });
  }

  /** The first block that lists this id under the term. */
  blockOf(term: string, id: number): number | undefined {
    const rank = rankOf(id);
    for (const key of this.#all.keys({ term, rank, block: 0 })) {
      if (key.term !== term || key.rank !== rank) break;
      if (this.#all.get(key)! & bitOf(id)) return key.block;
    }
    return undefined;
  }

  /** The highest ids with this term, in descending order. */
  *highest(term: string, countMax: number = Number.POSITIVE_INFINITY): Iterable<number> {
    for (let [id, left] = [Number.MAX_SAFE_INTEGER, countMax]; left > 0; left--) {
      id = this.floor(term, id - 1);
      if (id === 0) return;
      yield id;
    }
  }

  /** The highest id with this term that is at most `idMax`; 0: none. */
  floor(term: string, idMax: number): number {
    const first = rankOf(idMax);
    let [rank, bits] = [first, 0];
    for (const key of this.#all.keys({ term, rank, block: 0 })) {
      if (key.term !== term || (key.rank !== rank && bits !== 0)) break;
      rank = key.rank;
      bits |= this.#all.get(key)! & (rank === first ? -1 >>> (width - 1 - (idMax % width)) : -1);
    }
    return bits === 0 ? 0 : (rankMax - rank) * width + (31 - Math.clz32(bits));
  }
}
