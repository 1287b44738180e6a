import type { Dot } from "@coterie/clocks";
import { firstIndex } from "../collections.ts";
import { compareDots } from "../kernel/dots.ts";
import { Places } from "./places.ts";
import type { Position } from "./position.ts";

export { treeRoot } from "./places.ts";

/**
 * Places a node under a parent, which creates or moves the node. Without a parent, removes the node. The dot identifies the
 * event and its writer.
 */
export interface Move extends Dot {
  /** Later than the times of all moves that the writer had seen. */
  readonly time: number;
  readonly node: string;
  readonly parent: string | undefined;
  /** The node's sort key among its siblings, if the writer chose a place. Treat it as opaque. */
  readonly position?: Position | undefined;
}

/** Where a move puts its node. */
export type Destination = Pick<Move, "parent" | "position">;

interface Applied extends Move {
  /** Where the node was, for undoing the move. */
  readonly before: Destination | undefined;
  /** False if the move would have created a cycle. Such a move has no effect. */
  readonly done: boolean;
}

/** Moves in the order of their times, and the resulting tree. */
export class MoveLog implements Iterable<Move> {
  readonly #places: Places = new Places();
  readonly #moves: Applied[] = [];
  /** Moves that belong before the last of `#moves`. They wait for the next read, so that many of them share one replay. */
  #late: Move[] | undefined;

  /** `moves` must be sorted. */
  constructor(moves: Iterable<Move> = []) {
    for (const move of moves) this.#append(move);
  }

  /** The resulting tree. Read this property again after a merge. */
  get places(): Places {
    this.#settle();
    return this.#places;
  }

  get size(): number {
    return this.#moves.length + (this.#late?.length ?? 0);
  }

  /** The time of the latest move; 0 if there are no moves. */
  get time(): number {
    return this.#moves[this.#moves.length - 1]?.time ?? 0;
  }

  [Symbol.iterator](): Iterator<Move> {
    this.#settle();
    return this.#moves[Symbol.iterator]();
  }

  has(move: Move): boolean {
    this.#settle();
    const found = this.#moves[this.#indexOf(move)];
    return found !== undefined && compareMoves(found, move) === 0;
  }

  /** Inserts sorted moves into the order. */
  insert(moves: readonly Move[]): void {
    const last = this.#moves.at(-1);
    for (const move of moves)
      if (last === undefined || compareMoves(last, move) < 0) this.#append(move);
      else {
        this.#late ??= [];
        this.#late.push(move);
      }
  }

  /** Removes moves as if they had never been made. */
  drop(isGone: (move: Move) => boolean): void {
    this.#settle();
    const first = this.#moves.findIndex(isGone);
    if (first < 0) return;
    for (const move of this.#revert(first)) if (!isGone(move)) this.#append(move);
  }

  /**
   * The moves up to a time that the tree at that time does not need. A move is needed if it put a node where it is now, and the
   * node is connected to the root. These moves create the same tree in any order, because no subset of a tree's edges has a
   * cycle.
   */
  idle(upTo: number): Move[] {
    this.#settle();
    const end = this.#moves.findIndex(({ time }) => time > upTo);
    const later = end < 0 ? [] : this.#revert(end);
    const last = this.lastMoves();
    const idle = this.#moves.filter(
      (move) => last.get(move.node) !== move || !this.#places.isConnected(move.node),
    );
    for (const move of later) this.#append(move);
    return idle;
  }

  /** For each node, the move that put it where it is. */
  lastMoves(): Map<string, Move> {
    this.#settle();
    const last = new Map<string, Move>();
    for (const move of this.#moves) if (move.done) last.set(move.node, move);
    return last;
  }

  /** Applies the late moves. The moves after them are undone and applied again. */
  #settle(): void {
    if (this.#late === undefined) return;
    const late = this.#late.sort(compareMoves);
    this.#late = undefined;
    const later = this.#revert(this.#indexOf(late[0]!));
    for (const move of [...later, ...late].sort(compareMoves)) this.#append(move);
  }

  /** The index of a move, or the index at which it belongs. */
  #indexOf(move: Move): number {
    const end = this.#moves.length;
    // In most cases, the move is the latest.
    if (end > 0 && compareMoves(this.#moves[end - 1]!, move) < 0) return end;
    return firstIndex(0, end, (at) => compareMoves(this.#moves[at]!, move) >= 0);
  }

  #append({ id, counter, time, node, parent, position }: Move): void {
    const places = this.#places;
    const before = places.has(node)
      ? { parent: places.parentOf(node), position: places.positionOf(node) }
      : undefined;
    const done = parent === undefined || !places.isBelow(parent, node);
    if (done) places.put(node, parent, position);
    this.#moves.push({ id, counter, time, node, parent, position, before, done });
  }

  /** Undoes all moves from an index on; returns them in order. */
  #revert(index: number): Move[] {
    const later = this.#moves.splice(index);
    for (const { node, before, done } of later.toReversed()) {
      if (!done) continue;
      if (before === undefined) this.#places.delete(node);
      else this.#places.put(node, before.parent, before.position);
    }
    return later;
  }

  /** Keeps Vue from wrapping this object in a proxy, which cannot reach private fields. */
  get [Symbol.toStringTag](): string {
    return "MoveLog";
  }
}

/** The order in which all replicas apply moves: by time, then by writer. */
export function compareMoves(a: Move, b: Move): number {
  return a.time - b.time || compareDots(a, b);
}
