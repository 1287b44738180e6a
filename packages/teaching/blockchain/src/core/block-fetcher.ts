import { Patience } from "@coterie/node-kit";
import { ancestorOf, type ChainHeader } from "./headers/chain-header.ts";
import type { Hash } from "./headers/hash.ts";

interface Request {
  readonly until: number;
  /** Number of peers from which the block was requested. */
  readonly tries: number;
}

interface ReceivedBlock {
  readonly hash: Hash;
  readonly bytes: Uint8Array;
}

/** Maximum number of outstanding requests. */
const windowMax = 16;

/** Selects the blocks to request once a header with more work is known. Fetches one branch at a time, oldest blocks first. */
export class BlockFetcher {
  readonly #has: (hash: Hash) => boolean;
  readonly #patience: Patience;
  #goal: ChainHeader | undefined;
  readonly #asked: Map<Hash, Request> = new Map();
  /** Blocks that arrived before their parent, by the parent's hash. */
  readonly #orphans: Map<Hash, ReceivedBlock> = new Map();
  /** Number of invalid copies received while fetching this branch. */
  #badCopies = 0;
  /** When a block last arrived, or the first one was requested. */
  #progressAt = 0;

  /** `has` returns whether a block and all its ancestors are stored. After `timeoutMs` without a block, another peer is asked. */
  constructor(has: (hash: Hash) => boolean, timeoutMs: number) {
    this.#has = has;
    this.#patience = new Patience(timeoutMs);
  }

  get size(): number {
    return this.#asked.size;
  }

  get deadline(): number {
    let at = Number.POSITIVE_INFINITY;
    for (const { until } of this.#asked.values()) at = Math.min(at, until);
    return at;
  }

  /** The last header of the branch to fetch. */
  get goal(): ChainHeader | undefined {
    if (this.#goal && this.#has(this.#goal.hash)) this.giveUp();
    return this.#goal;
  }

  setGoal(entry: ChainHeader): void {
    if (entry.work > (this.goal?.work ?? 0n)) this.#goal = entry;
  }

  giveUp(): void {
    this.#goal = undefined;
    this.#badCopies = 0;
    this.#asked.clear();
    this.#orphans.clear();
  }

  /** The first missing block of the branch. */
  get missing(): ChainHeader | undefined {
    let at = this.goal;
    while (at?.parent && !this.#has(at.parent.hash)) at = this.#has(at.jump.hash) ? at.parent : at.jump;
    return at;
  }

  /** Returns the next blocks to request from a peer that has the branch, or none if enough requests are outstanding. */
  next(now: number): Hash[] {
    const first = this.missing;
    if (!first || this.#asked.size > windowMax / 2) return [];
    const hashes: Hash[] = [];
    const end = Math.min(this.#goal!.height, first.height + windowMax - 1);
    for (let entry = ancestorOf(this.#goal!, end)!; entry.height >= first.height; entry = entry.parent!)
      if (!this.#asked.has(entry.hash) && !this.#orphans.has(entry.header.previous)) hashes.push(entry.hash);
    if (this.#asked.size === 0) this.#progressAt = now;
    for (const hash of hashes) this.#ask(hash, now, 1);
    return hashes.reverse();
  }

  /** Returns overdue blocks to request from another peer. Gives up after `triesMax` attempts: the branch may not exist. */
  overdue(now: number, triesMax: number): Hash[] {
    const late = [...this.#asked].filter(([, { until }]) => until <= now);
    if (late.some(([, { tries }]) => tries >= triesMax)) {
      this.#patience.expired();
      this.giveUp();
      return [];
    }
    for (const [hash, { tries }] of late) this.#ask(hash, now, tries + 1);
    return late.map(([hash]) => hash);
  }

  /**
   * Adds a received block. Returns the block, followed by the blocks that were waiting for it, or nothing if its parent is
   * missing. Ignores blocks that were not requested, so that peers cannot fill the memory.
   */
  receive(hash: Hash, previous: Hash, bytes: Uint8Array, now: number): ReceivedBlock[] {
    if (!this.#asked.delete(hash)) return [];
    this.#patience.succeeded(now - this.#progressAt);
    this.#progressAt = now;
    // The other blocks wait behind this one.
    for (const [other, { until, tries }] of this.#asked) if (until > now) this.#ask(other, now, tries);
    this.#orphans.set(previous, { hash, bytes });
    const ready: ReceivedBlock[] = [];
    if (!this.#has(previous)) return ready;
    for (let at = previous; ;) {
      const next = this.#orphans.get(at);
      if (!next) return ready;
      this.#orphans.delete(at);
      ready.push(next);
      at = next.hash;
    }
  }

  /** Called when a copy of a block was invalid. Requests the block from another peer, as if the request had timed out. */
  retry(hash: Hash, now: number): void {
    this.#asked.set(hash, { until: now, tries: ++this.#badCopies });
  }

  #ask(hash: Hash, now: number, tries: number): void {
    this.#asked.set(hash, { until: now + this.#patience.ms, tries });
  }
}
