// An object keeps the results of its latest calls with an id. Of many earlier ids, it keeps only fingerprints, in blocks.
import { fingerprint } from "../fingerprint.ts";
import type { Outcome } from "./outcome.ts";

/** The wall clocks of two nodes may differ by this much, and a repeated call may have waited this long. */
const marginMs = 5_000;
const blockIdsMax = 250;
export const blocksKept = 400;

/** An entry of an object's list of results. */
export const idEntry = (id: string, outcome: Outcome, at: number): string =>
  `${JSON.stringify([id, at])}\n${outcome}`;

interface Block {
  /** The wall clock at the block's oldest call. */
  readonly at: number;
  /** Whether the object has forgotten no id before this block. */
  readonly isFirst: boolean;
  readonly ids: readonly string[];
}

/** The ids of an object's latest calls, oldest first. */
export class RecentIds {
  readonly #calls: Map<string, { readonly outcome: Outcome; readonly at: number }> = new Map();
  readonly #blocks: Block[] = [];
  readonly #fingerprints: Set<string> = new Set();
  readonly #hasEvictedBefore: boolean;

  /** `hasEvicted` tells whether the stored list of results has lost entries. */
  constructor(hasEvicted: boolean) {
    this.#hasEvictedBefore = hasEvicted;
  }

  /**
   * Returns the outcome of a call that was applied, undefined for a new call, and null if the id is too old to tell. `firstAt` is
   * the wall clock at the first call with this id, if the caller knows it.
   */
  recall(id: string, firstAt: number | undefined): Outcome | null | undefined {
    const known = this.#calls.get(id);
    if (known) return known.outcome;
    if (this.#blocks.length > 0 && this.#fingerprints.has(fingerprint(id))) return null;
    const [block] = this.#blocks;
    if (firstAt === undefined || (block ? block.isFirst : !this.#hasEvictedBefore)) return undefined;
    const oldest = block ?? this.#calls.values().next().value;
    return oldest !== undefined && oldest.at >= firstAt - marginMs ? null : undefined;
  }

  /** Returns the new blocks, which must be stored with the call. */
  add(id: string, outcome: Outcome, at: number, kept: number): string[] {
    const added: string[] = [];
    this.#calls.set(id, { outcome, at });
    for (const [oldest, call] of this.#calls) {
      if (this.#calls.size <= kept) break;
      // A block also takes the ids that leave next, so most calls write no block.
      if (!this.#fingerprints.has(fingerprint(oldest))) {
        const ids = [...this.#calls.keys()].slice(0, blockIdsMax).map(fingerprint);
        const block = { at: call.at, isFirst: this.#blocks.length === 0 && !this.#hasEvictedBefore, ids };
        this.#addBlock(block);
        added.push(JSON.stringify(block));
      }
      this.#calls.delete(oldest);
    }
    return added;
  }

  readEntry(entry: string): void {
    const end = entry.indexOf("\n");
    const [id, at] = JSON.parse(entry.slice(0, end));
    this.#calls.set(id, { outcome: entry.slice(end + 1), at });
  }

  readBlock(entry: string): void {
    this.#addBlock(JSON.parse(entry));
  }

  #addBlock(block: Block): void {
    if (this.#blocks.length >= blocksKept)
      for (const id of this.#blocks.shift()!.ids) this.#fingerprints.delete(id);
    this.#blocks.push(block);
    for (const id of block.ids) this.#fingerprints.add(id);
  }
}
