import type { Replicas } from "../replicas.ts";
import { type Element, Siblings } from "./siblings.ts";

const EMPTY = 0xfffffffd;
const MANY = 0xfffffffe;

/** The cells of a row: the parent, its side, and the child. */
const REPLICA = 0;
const SEQ = 1;
const SIDE = 2;
const CHILD_REPLICA = 3;
const CHILD_SEQ = 4;
const WIDTH = 5;

/** The sides of a parent. */
export const RIGHT = 0;
export const LEFT = 1;

export type Side = 0 | 1;

/**
 * The part of Fugue's tree that is not in the log: for each element and side, the first elements of the runs that are its
 * children. This is an open-addressing hash table in a typed array. Nearly all entries have a single child, which is stored in
 * the row. Other entries refer to a list of siblings.
 */
export class Children {
  #rows = new Uint32Array(4 * WIDTH).fill(EMPTY);
  /** The number of rows minus one. */
  #mask = 3;
  #used = 0;
  readonly #many: Siblings[] = [];
  readonly #ids: Replicas;

  constructor(ids: Replicas) {
    this.#ids = ids;
  }

  has(replica: number, seq: number, side: Side): boolean {
    return this.#rows[this.#row(replica, seq, side) * WIDTH + REPLICA] !== EMPTY;
  }

  add(replica: number, seq: number, side: Side, childReplica: number, childSeq: number): void {
    let row = this.#row(replica, seq, side);
    if (this.#rows[row * WIDTH + REPLICA] !== EMPTY) {
      this.#siblingsAt(row).add(childReplica, childSeq);
      return;
    }
    if (4 * (this.#used + 1) > 3 * (this.#mask + 1)) {
      this.#grow();
      row = this.#row(replica, seq, side);
    }
    this.#used++;
    this.#rows[row * WIDTH + REPLICA] = replica;
    this.#rows[row * WIDTH + SEQ] = seq;
    this.#rows[row * WIDTH + SIDE] = side;
    this.#rows[row * WIDTH + CHILD_REPLICA] = childReplica;
    this.#rows[row * WIDTH + CHILD_SEQ] = childSeq;
  }

  /** Finds the first or the last child of an element on one side, and writes it to `found`. Returns false if there is none. */
  find(which: "first" | "last", replica: number, seq: number, side: Side, found: Element): boolean {
    const row = this.#row(replica, seq, side);
    if (this.#rows[row * WIDTH + REPLICA] === EMPTY) return false;
    if (this.#rows[row * WIDTH + CHILD_REPLICA] === MANY)
      this.#many[this.#rows[row * WIDTH + CHILD_SEQ]!]![which](found);
    else this.#only(row, found);
    return true;
  }

  /** Finds the first child after `child`, and writes it to `found`. Returns false if there is none. O(log n). */
  after(replica: number, seq: number, side: Side, child: Element, found: Element): boolean {
    const row = this.#row(replica, seq, side);
    if (this.#rows[row * WIDTH + REPLICA] === EMPTY) return false;
    if (this.#rows[row * WIDTH + CHILD_REPLICA] === MANY)
      return this.#many[this.#rows[row * WIDTH + CHILD_SEQ]!]!.after(child.replica, child.seq, found);
    this.#only(row, found);
    return this.order(child, found) < 0;
  }

  /** Fugue's order of siblings. */
  order(a: Element, b: Element): number {
    return this.#ids.compare(a.replica, b.replica) || a.seq - b.seq;
  }

  #only(row: number, found: Element): void {
    found.replica = this.#rows[row * WIDTH + CHILD_REPLICA]!;
    found.seq = this.#rows[row * WIDTH + CHILD_SEQ]!;
  }

  #siblingsAt(row: number): Siblings {
    if (this.#rows[row * WIDTH + CHILD_REPLICA] === MANY)
      return this.#many[this.#rows[row * WIDTH + CHILD_SEQ]!]!;
    const siblings = new Siblings(this.#ids);
    siblings.add(this.#rows[row * WIDTH + CHILD_REPLICA]!, this.#rows[row * WIDTH + CHILD_SEQ]!);
    this.#rows[row * WIDTH + CHILD_REPLICA] = MANY;
    this.#rows[row * WIDTH + CHILD_SEQ] = this.#many.push(siblings) - 1;
    return siblings;
  }

  /** The row of an entry, or the free row for it. */
  #row(replica: number, seq: number, side: Side): number {
    const mask = this.#mask;
    let hash = Math.imul(seq ^ Math.imul(replica + 1, 0x85ebca6b), 0x9e3779b1) ^ side;
    hash ^= hash >>> 15;
    let row = hash & mask;
    for (;;) {
      const there = this.#rows[row * WIDTH + REPLICA]!;
      if (
        there === EMPTY ||
        (there === replica &&
          this.#rows[row * WIDTH + SEQ] === seq &&
          this.#rows[row * WIDTH + SIDE] === side)
      )
        return row;
      row = (row + 1) & mask;
    }
  }

  #grow(): void {
    const old = this.#rows;
    const rows = new Uint32Array(2 * old.length).fill(EMPTY);
    this.#rows = rows;
    this.#mask = rows.length / WIDTH - 1;
    for (let from = 0; from < old.length; from += WIDTH) {
      if (old[from + REPLICA] === EMPTY) continue;
      const to = WIDTH * this.#row(old[from + REPLICA]!, old[from + SEQ]!, old[from + SIDE] as Side);
      for (let cell = 0; cell < WIDTH; cell++) rows[to + cell] = old[from + cell]!;
    }
  }
}
