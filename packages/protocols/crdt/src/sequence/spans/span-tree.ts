import { grown } from "../columns.ts";
import { LeafIndexes } from "./leaf-indexes.ts";
import { Nodes, ONE_LEAF } from "./nodes.ts";

/** Maximum number of spans per leaf. */
const LEAF = 32;
/** Initial number of rows in the first leaf. Most texts of a document have few spans. */
const FEW = 4;
const NONE = -1;

/**
 * The elements of a sequence in document order, including removed ones, as a B+-tree of spans. A span is a run of adjacent
 * elements of one replica with consecutive sequence numbers, either all visible or all removed. Nodes are rows in typed arrays,
 * so a document with ten thousand spans takes a few hundred kilobytes that the garbage collector need not traverse.
 *
 * The tree has one cursor (`leaf`, `slot`, `offset`). It is in the span at `slot`, after `offset` elements. Seek methods set
 * the cursor, and edit methods work at the cursor. Fields are used instead of returned objects, to avoid allocations on hot
 * paths.
 */
export class SpanTree {
  leaf = 0;
  slot = 0;
  offset = 0;

  /** Columns of the spans; leaf L has the rows from L * LEAF on. The size of a removed span is negative. */
  #replicas = new Uint32Array(FEW);
  #seqs = new Uint32Array(FEW);
  #sizes = new Int32Array(FEW);

  /** Columns of the leaves. */
  #counts = new Uint8Array(1);
  #nexts: Int32Array = ONE_LEAF;
  readonly #nodes = new Nodes();

  #length = 0;
  /** Finds elements by id. Created for the first lookup by id; lookups by position do not need it. */
  #index: LeafIndexes | undefined;

  /** The last leaf found by index, and the number of visible elements before it. While typing, the leaf rarely changes. */
  #hotLeaf = 0;
  #hotStart = 0;
  /** The row of the span that ends with the last insertion. Valid until anything else changes. */
  #tail = NONE;

  /** The number of visible elements. */
  get length(): number {
    return this.#length;
  }

  get isEmpty(): boolean {
    return this.#counts[0] === 0;
  }

  get replica(): number {
    return this.#replicas[this.leaf * LEAF + this.slot]!;
  }

  /** The sequence number of the first element of the current span. */
  get seq(): number {
    return this.#seqs[this.leaf * LEAF + this.slot]!;
  }

  get size(): number {
    return Math.abs(this.#sizes[this.leaf * LEAF + this.slot]!);
  }

  get removed(): boolean {
    return this.#sizes[this.leaf * LEAF + this.slot]! < 0;
  }

  /** Moves the cursor right after the visible element `index - 1`, or to the start if `index` is 0. O(log n). */
  seekAfter(index: number): void {
    if (index === 0) {
      this.toStart();
      return;
    }
    let rest = index - this.#hotStart;
    if (this.#hotLeaf === NONE || rest <= 0 || rest > this.#nodes.visibleIn(this.#hotLeaf)) {
      this.#hotLeaf = this.#nodes.descend(index);
      rest = this.#nodes.rest;
      this.#hotStart = index - rest;
    }
    const base = this.#hotLeaf * LEAF;
    const sizes = this.#sizes;
    let row = base;
    for (;;) {
      const size = sizes[row]!;
      if (size > 0) {
        if (rest <= size) break;
        rest -= size;
      }
      row++;
    }
    this.leaf = this.#hotLeaf;
    this.slot = row - base;
    this.offset = rest;
  }

  /** Moves the cursor right before the visible element `index`, which must exist. O(log n). */
  seekBefore(index: number): void {
    this.seekAfter(index + 1);
    this.offset--;
  }

  toStart(): void {
    this.leaf = 0;
    this.slot = 0;
    this.offset = 0;
  }

  /** Moves the cursor right before the element `seq` of `replica`, which must exist. O(log n). */
  seekElement(replica: number, seq: number): void {
    // Backspacing continues in the current span or in the span before it.
    const slot = this.slot;
    const count = this.#counts[this.leaf]!;
    if (slot < count && this.#seekIn(slot, replica, seq)) return;
    if (slot > 0 && slot <= count && this.#seekIn(slot - 1, replica, seq)) return;
    // A single leaf needs no index.
    if (this.#nexts !== ONE_LEAF) this.#index ??= this.#indexed();
    this.leaf = this.#index?.find(replica, seq) ?? 0;
    for (let at = 0; !this.#seekIn(at, replica, seq); at++);
  }

  /** Moves the cursor before the element if it is in the span at `slot` of the current leaf; otherwise returns false. */
  #seekIn(slot: number, replica: number, seq: number): boolean {
    const row = this.leaf * LEAF + slot;
    const offset = seq - this.#seqs[row]!;
    if (offset < 0 || this.#replicas[row] !== replica || offset >= Math.abs(this.#sizes[row]!)) return false;
    this.slot = slot;
    this.offset = offset;
    return true;
  }

  #indexed(): LeafIndexes {
    const index = new LeafIndexes();
    for (let leaf = 0; leaf !== NONE; leaf = this.#nexts[leaf]!) {
      const end = leaf * LEAF + this.#counts[leaf]!;
      for (let row = leaf * LEAF; row < end; row++) {
        const seq = this.#seqs[row]!;
        index.assign(this.#replicas[row]!, seq, seq + Math.abs(this.#sizes[row]!), leaf);
      }
    }
    return index;
  }

  /** Moves from the end of an element to the start of the next one, which may be in another span. Returns false at the end. */
  toNext(): boolean {
    return this.offset < this.size || this.nextSpan();
  }

  /** Moves to the start of the next span. At the end, returns false and does not move. */
  nextSpan(): boolean {
    if (this.slot + 1 < this.#counts[this.leaf]!) this.slot++;
    else {
      const next = this.#nexts[this.leaf]!;
      if (next === NONE) return false;
      this.leaf = next;
      this.slot = 0;
    }
    this.offset = 0;
    return true;
  }

  /** Visits the visible elements `[from, to)` span by span, in order. O(log n) plus the number of spans. */
  visit(from: number, to: number, visitor: (replica: number, seq: number, size: number) => void): void {
    if (from === to) return;
    this.seekBefore(from);
    const replicas = this.#replicas;
    const seqs = this.#seqs;
    const sizes = this.#sizes;
    let rest = to - from;
    let offset = this.offset;
    let row = this.leaf * LEAF + this.slot;
    for (let leaf = this.leaf; rest > 0; leaf = this.#nexts[leaf]!, row = leaf * LEAF) {
      const end = leaf * LEAF + this.#counts[leaf]!;
      for (; row < end && rest > 0; row++) {
        const size = sizes[row]! - offset;
        if (size <= 0) continue;
        visitor(replicas[row]!, seqs[row]! + offset, Math.min(size, rest));
        rest -= size;
        offset = 0;
      }
    }
  }

  /** The number of visible elements before the cursor. O(log n). */
  index(): number {
    const base = this.leaf * LEAF;
    let index = this.#nodes.before(this.leaf);
    if (!this.removed && !this.isEmpty) index += this.offset;
    for (let row = base; row < base + this.slot; row++) index += Math.max(0, this.#sizes[row]!);
    return index;
  }

  /** A number that is higher for later spans, until the next change. Unlike `index`, it also orders removed spans. */
  order(): number {
    return this.#nodes.order(this.leaf) * LEAF + this.slot;
  }

  /**
   * Extends the last insertion if `seq` continues it and nothing else has changed since; otherwise returns false. Each typed
   * character costs O(1), apart from updating the counts of the nodes above. Leaves the cursor right after the new elements.
   */
  lengthen(replica: number, seq: number, size: number): boolean {
    const row = this.#tail;
    if (row === NONE || this.#replicas[row] !== replica || this.#seqs[row]! + this.#sizes[row]! !== seq)
      return false;
    this.#sizes[row]! += size;
    this.leaf = Math.floor(row / LEAF);
    this.slot = row % LEAF;
    this.offset = this.#sizes[row]!;
    this.#index?.extend(replica, seq + size);
    this.#add(this.leaf, size);
    return true;
  }

  /** Inserts `size` elements at the cursor and moves it right after them. O(log n). */
  insert(replica: number, seq: number, size: number, removed: boolean): void {
    this.#insert(replica, seq, size, removed);
    this.#tail = removed ? NONE : this.leaf * LEAF + this.slot;
  }

  #insert(replica: number, seq: number, size: number, removed: boolean): void {
    let row = this.leaf * LEAF + this.slot;
    const before = Math.abs(this.#sizes[row]!);
    if (this.#counts[this.leaf] !== 0 && this.offset === before) {
      this.slot++;
      this.offset = 0;
    }
    if (this.offset === 0 && this.#extend(replica, seq, size, removed)) return;
    this.#room(this.offset === 0 ? 1 : 2, this.offset > 0);
    if (this.offset > 0) {
      this.#open(this.slot + 1, 2);
      row = this.leaf * LEAF + this.slot;
      const whole = this.#sizes[row]!;
      const first = whole < 0 ? -this.offset : this.offset;
      this.#sizes[row] = first;
      this.#set(row + 2, this.#replicas[row]!, this.#seqs[row]! + this.offset, whole - first);
      this.slot++;
    } else this.#open(this.slot, 1);
    this.#set(this.leaf * LEAF + this.slot, replica, seq, removed ? -size : size);
    this.offset = size;
    this.#index?.assign(replica, seq, seq + size, this.leaf);
    if (!removed) this.#add(this.leaf, size);
  }

  /** Marks `size` elements after the cursor as removed. They must be visible and in the current span. O(log n). */
  remove(size: number): void {
    this.#tail = NONE;
    const row = this.leaf * LEAF + this.slot;
    const whole = this.#sizes[row]!;
    const ends = this.offset + size === whole;
    const joinsBefore = this.offset === 0 && this.slot > 0 && this.#joins(row - 1, row);
    const joinsAfter = ends && this.slot + 1 < this.#counts[this.leaf]! && this.#joins(row + 1, row);
    if (this.offset === 0 && ends) this.#removeWhole(row, joinsBefore, joinsAfter);
    else if (joinsBefore) {
      this.#sizes[row - 1]! -= size;
      this.#seqs[row]! += size;
      this.#sizes[row]! -= size;
    } else if (joinsAfter) {
      this.#sizes[row]! -= size;
      this.#seqs[row + 1]! -= size;
      this.#sizes[row + 1]! -= size;
    } else this.#removePart(size);
    // Do this last, because splitting a leaf counts the visible elements of its spans.
    this.#add(this.leaf, -size);
  }

  #removeWhole(row: number, joinsBefore: boolean, joinsAfter: boolean): void {
    const size = this.#sizes[row]!;
    if (joinsBefore) {
      this.#sizes[row - 1]! -= size;
      if (joinsAfter) this.#sizes[row - 1]! += this.#sizes[row + 1]!;
      this.#close(this.slot, joinsAfter ? 2 : 1);
    } else if (joinsAfter) {
      this.#seqs[row + 1] = this.#seqs[row]!;
      this.#sizes[row + 1]! -= size;
      this.#close(this.slot, 1);
    } else this.#sizes[row] = -size;
  }

  #removePart(size: number): void {
    const offset = this.offset;
    const rest = this.#sizes[this.leaf * LEAF + this.slot]! - offset - size;
    const pieces = (offset > 0 ? 1 : 0) + (rest > 0 ? 1 : 0);
    this.#room(pieces, true);
    this.#open(this.slot + 1, pieces);
    let row = this.leaf * LEAF + this.slot;
    const replica = this.#replicas[row]!;
    const seq = this.#seqs[row]!;
    if (offset > 0) this.#sizes[row++] = offset;
    this.#set(row++, replica, seq + offset, -size);
    if (rest > 0) this.#set(row, replica, seq + offset + size, rest);
  }

  /** Whether the removed span at `row` and the adjacent span at `other` have consecutive sequence numbers. */
  #joins(row: number, other: number): boolean {
    if (this.#sizes[row]! >= 0 || this.#replicas[row] !== this.#replicas[other]) return false;
    const first = Math.min(row, other);
    return this.#seqs[first]! + Math.abs(this.#sizes[first]!) === this.#seqs[first + 1];
  }

  /** Extends the span before the cursor if the new elements continue its sequence numbers. */
  #extend(replica: number, seq: number, size: number, removed: boolean): boolean {
    if (this.slot === 0) return false;
    const row = this.leaf * LEAF + this.slot - 1;
    const before = this.#sizes[row]!;
    if (
      before < 0 !== removed ||
      this.#replicas[row] !== replica ||
      this.#seqs[row]! + Math.abs(before) !== seq
    )
      return false;
    this.#sizes[row] = removed ? before - size : before + size;
    this.slot--;
    this.offset = Math.abs(before) + size;
    this.#index?.assign(replica, seq, seq + size, this.leaf);
    if (!removed) this.#add(this.leaf, size);
    return true;
  }

  #set(row: number, replica: number, seq: number, size: number): void {
    this.#replicas[row] = replica;
    this.#seqs[row] = seq;
    this.#sizes[row] = size;
  }

  /** Inserts `spans` free rows before `slot`. The leaf must have room. */
  #open(slot: number, spans: number): void {
    const from = this.leaf * LEAF + slot;
    const to = this.leaf * LEAF + this.#counts[this.leaf]!;
    if (to + spans > this.#sizes.length) this.#growRows(to + spans);
    if (from < to) this.#moveRows(from, to, spans);
    this.#counts[this.leaf]! += spans;
  }

  #close(slot: number, spans: number): void {
    const from = this.leaf * LEAF + slot;
    const to = this.leaf * LEAF + this.#counts[this.leaf]!;
    this.#moveRows(from + spans, to, -spans);
    this.#counts[this.leaf]! -= spans;
  }

  /** Moves the rows `[from, to)` by `step`. For so few rows, a loop is faster than `copyWithin`. */
  #moveRows(from: number, to: number, step: number): void {
    const replicas = this.#replicas;
    const seqs = this.#seqs;
    const sizes = this.#sizes;
    let row = step > 0 ? to - 1 : from;
    const next = step > 0 ? -1 : 1;
    for (let left = to - from; left > 0; left--, row += next) {
      replicas[row + step] = replicas[row]!;
      seqs[row + step] = seqs[row]!;
      sizes[row + step] = sizes[row]!;
    }
  }

  #add(leaf: number, visible: number): void {
    if (leaf !== this.#hotLeaf) this.#hotLeaf = NONE;
    this.#length += visible;
    this.#nodes.add(leaf, visible);
  }

  /**
   * Splits the current leaf if it has no room for `spans` more, and keeps the cursor's position. If `inside` is false, the
   * cursor is between two spans. If the leaf is split there, the cursor stays after the left span, which an insertion may
   * extend.
   */
  #room(spans: number, inside: boolean): void {
    const leaf = this.leaf;
    const count = this.#counts[leaf]!;
    if (count + spans <= LEAF) return;
    const half = count >> 1;
    const from = leaf * LEAF + half;
    let moved = 0;
    for (let i = 0; i < count - half; i++) moved += Math.max(0, this.#sizes[from + i]!);
    const right = this.#nodes.split(leaf, moved);
    this.#grow(right + 1);
    const to = right * LEAF;
    for (let i = 0; i < count - half; i++) {
      const replica = this.#replicas[from + i]!;
      const seq = this.#seqs[from + i]!;
      const size = this.#sizes[from + i]!;
      this.#set(to + i, replica, seq, size);
      this.#index?.assign(replica, seq, seq + Math.abs(size), right);
    }
    this.#counts[leaf] = half;
    this.#counts[right] = count - half;
    this.#nexts[right] = this.#nexts[leaf]!;
    this.#nexts[leaf] = right;
    if (this.slot > half || (this.slot === half && inside)) {
      this.leaf = right;
      this.slot -= half;
    }
  }

  #growRows(rows: number): void {
    this.#replicas = grown(this.#replicas, rows);
    this.#seqs = grown(this.#seqs, rows);
    this.#sizes = grown(this.#sizes, rows);
  }

  #grow(leaves: number): void {
    this.#growRows(leaves * LEAF);
    this.#counts = grown(this.#counts, leaves);
    this.#nexts = grown(this.#nexts, leaves);
  }
}
