import { firstIndex } from "../collections.ts";
import { compareKeys } from "../kernel/codec.ts";
import { comparePositions, type Position } from "./position.ts";

const BLOCK = 1024;

export interface Sibling extends Position {
  readonly node: string;
}

/** The children of one node, sorted by position. They are stored in blocks, so that an insertion shifts few of them. */
export class SiblingOrder {
  readonly #blocks: Sibling[][] = [];
  size = 0;
  /** The number of children with a chosen place. */
  placed = 0;
  /** The two children that were added last. They show where a writer is inserting, and have no effect on the order. */
  latest: Sibling | undefined;
  previous: Sibling | undefined;

  nodes(): string[] {
    return this.#blocks.flatMap((block) => block.map(({ node }) => node));
  }

  at(index: number): Sibling | undefined {
    let slot = index;
    for (const block of this.#blocks) {
      if (slot < block.length) return block[slot];
      slot -= block.length;
    }
    return undefined;
  }

  indexOf(sibling: Sibling): number {
    let [at, index] = this.#seek(sibling);
    while (at > 0) index += this.#blocks[--at]!.length;
    return index;
  }

  add(sibling: Sibling): void {
    if (this.size++ === 0) this.#blocks.push([]);
    const [at, slot] = this.#seek(sibling);
    const block = this.#blocks[at]!;
    block.splice(slot, 0, sibling);
    if (block.length === BLOCK) this.#blocks.splice(at + 1, 0, block.splice(BLOCK / 2));
    if (sibling.steps.length > 0) this.placed++;
    this.previous = this.latest;
    this.latest = sibling;
  }

  delete(sibling: Sibling): void {
    const [at, slot] = this.#seek(sibling);
    const block = this.#blocks[at]!;
    block.splice(slot, 1);
    if (block.length === 0) this.#blocks.splice(at, 1);
    if (sibling.steps.length > 0) this.placed--;
    this.size--;
  }

  /** Where a child is, or where it belongs. */
  #seek(sibling: Sibling): [block: number, slot: number] {
    const blocks = this.#blocks;
    const compare = (other: Sibling): number =>
      comparePositions(other, sibling) || compareKeys(other.node, sibling.node);
    const at = firstIndex(1, blocks.length, (one) => compare(blocks[one]![0]!) > 0) - 1;
    const block = blocks[at]!;
    return [at, firstIndex(0, block.length, (slot) => compare(block[slot]!) >= 0)];
  }
}
