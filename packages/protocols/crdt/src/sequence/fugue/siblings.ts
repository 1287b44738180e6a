import { firstIndex } from "../../collections.ts";
import { grown } from "../columns.ts";
import type { Replicas } from "../replicas.ts";

const BLOCK = 128;

/** A mutable result for lookups, which avoids allocations. */
export interface Element {
  replica: number;
  seq: number;
}

/** Most elements with siblings have one or two of them, so the columns start small. */
interface Block {
  replicas: Uint32Array;
  seqs: Uint32Array;
  count: number;
}

/**
 * The children of one element on one side, in Fugue's order: by replica id, then by sequence number. They are stored in sorted
 * blocks. Even if thousands of replicas insert at one position, each insertion needs only O(log n) comparisons and few moves.
 */
export class Siblings {
  readonly #blocks: Block[] = [emptyBlock(4)];
  readonly #ids: Replicas;
  /** The position found by the last lookup. Callers usually look for the next sibling and then insert at the same position. */
  #replica = -1;
  #seq = -1;
  #block = 0;
  #slot = 0;

  constructor(ids: Replicas) {
    this.#ids = ids;
  }

  add(replica: number, seq: number): void {
    if (replica !== this.#replica || seq !== this.#seq) this.#seek(replica, seq);
    this.#replica = -1;
    const block = this.#blocks[this.#block]!;
    const count = block.count++;
    block.replicas = grown(block.replicas, count + 1);
    block.seqs = grown(block.seqs, count + 1);
    const { replicas, seqs } = block;
    // Use a loop over typed arrays, because `splice` would always allocate a result.
    for (let at = count; at > this.#slot; at--) {
      replicas[at] = replicas[at - 1]!;
      seqs[at] = seqs[at - 1]!;
    }
    replicas[this.#slot] = replica;
    seqs[this.#slot] = seq;
    if (count + 1 === BLOCK) this.#split(this.#block);
  }

  first(found: Element): void {
    this.#fill(found, 0, 0);
  }

  last(found: Element): void {
    const at = this.#blocks.length - 1;
    this.#fill(found, at, this.#blocks[at]!.count - 1);
  }

  /** Finds the next sibling after an element, and writes it to `found`. Returns false if there is none. */
  after(replica: number, seq: number, found: Element): boolean {
    this.#seek(replica, seq);
    const at = this.#block;
    if (this.#slot < this.#blocks[at]!.count) this.#fill(found, at, this.#slot);
    else if (at + 1 < this.#blocks.length) this.#fill(found, at + 1, 0);
    else return false;
    return true;
  }

  #fill(found: Element, at: number, slot: number): void {
    const { replicas, seqs } = this.#blocks[at]!;
    found.replica = replicas[slot]!;
    found.seq = seqs[slot]!;
  }

  #split(at: number): void {
    const block = this.#blocks[at]!;
    const right = emptyBlock(BLOCK);
    block.count = BLOCK / 2;
    right.count = BLOCK / 2;
    right.replicas.set(block.replicas.subarray(BLOCK / 2));
    right.seqs.set(block.seqs.subarray(BLOCK / 2));
    this.#blocks.splice(at + 1, 0, right);
  }

  /** Finds the block and slot where an element belongs: right before the sibling that follows it in order. */
  #seek(replica: number, seq: number): void {
    const blocks = this.#blocks;
    this.#block = firstIndex(1, blocks.length, (at) => this.#isBehind(blocks[at]!, 0, replica, seq)) - 1;
    const block = blocks[this.#block]!;
    this.#slot = firstIndex(0, block.count, (at) => this.#isBehind(block, at, replica, seq));
    this.#replica = replica;
    this.#seq = seq;
  }

  #isBehind({ replicas, seqs }: Block, slot: number, replica: number, seq: number): boolean {
    const order = this.#ids.compare(replicas[slot]!, replica);
    return order === 0 ? seqs[slot]! > seq : order > 0;
  }
}

function emptyBlock(capacity: number): Block {
  return { replicas: new Uint32Array(capacity), seqs: new Uint32Array(capacity), count: 0 };
}
