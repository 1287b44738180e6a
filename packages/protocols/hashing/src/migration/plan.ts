import { MismatchedHashError } from "../errors.ts";
import type { Key } from "../hash/key.ts";
import { cellStart, HASHES } from "../hash/mix.ts";
import { checkedCells, checkedInteger, checkedPlacement } from "../options.ts";
import type { CellPlacement, Placement } from "../placement.ts";
import { changedArcs } from "../strategies/ring.ts";

/** The hashes h with start <= h < end. */
export interface HashRange {
  readonly start: number;
  /** The first hash after the range, at most 2^32. */
  readonly end: number;
}

/** All ranges that move from one node to another. */
export interface Move {
  readonly from: string;
  readonly to: string;
  /** The share of all hashes in these ranges, 0 .. 1. */
  readonly share: number;
  /** The ranges in ascending order. No two of them are adjacent. */
  readonly ranges: readonly HashRange[];
}

/** The ranges that move when one placement replaces another. Plain data. */
export interface MigrationPlan {
  /** The hash function and seed of both placements. */
  readonly hashing: string;
  /** One move for each pair of nodes between which ranges move, ordered by from and to. */
  readonly moves: readonly Move[];
  /** The share of all hashes that moves. */
  readonly share: number;
  /**
   * The least share that must move, with any strategy, for every node to get its new share. For a ring to which nodes
   * are only added, or from which they are only removed, it equals `share`: the K / N bound of Karger et al.
   */
  readonly least: number;
}

export interface PlanOptions {
  /** Replicas of each key, default 1. The plan covers the nodes that `owners(key, replicas)` returns. */
  readonly replicas?: number | undefined;
}

/**
 * Plans the migration between two placements with cells: rings, Maglev tables, and any strategy in `Partitions`. The plan is
 * exact: a hash is in a range that moves from node a to node b if and only if b must receive it from a.
 *
 * With replicas, each new owner gets the data from a node that is no longer an owner, or else from the first old
 * owner. Looks up the owners of each cell in both placements, or in similar rings, of the cells near changed nodes.
 *
 * @throws MismatchedHashError if hash functions or seeds differ, NoNodesError if a placement is empty,
 *   InvalidOptionError if one has no cells
 */
export function planMigration(
  before: CellPlacement,
  after: CellPlacement,
  options: PlanOptions = {},
): MigrationPlan {
  const replicas = checkedInteger("replicas", options.replicas ?? 1, 1, 65_536);
  assertSameHashing(checkedCells(before), checkedCells(after));
  const moves = new MoveCollector();
  const changed = changedArcs(before, after, replicas);
  // Each range lies within one cell of each placement.
  for (let start = 0, end = 0, i = 0, j = 0; start < HASHES; start = end) {
    if (changed?.[i] === 0) {
      i = j = changed.indexOf(1, i);
      if (i < 0) break;
      start = cellStart(i, before.cells);
    }
    const endBefore = cellStart(i + 1, before.cells);
    const endAfter = cellStart(j + 1, after.cells);
    end = Math.min(endBefore, endAfter);
    if (endBefore === end) i++;
    if (endAfter === end) j++;
    if (replicas > 1)
      moves.add(start, end, before.ownersAt(start, replicas), after.ownersAt(start, replicas));
    else if (before.ownerAt(start) !== after.ownerAt(start))
      moves.add(start, end, [before.ownerAt(start)], [after.ownerAt(start)]);
  }
  return moves.plan(before.hashing);
}

/** The keys that move when one placement replaces another. */
export interface KeyPlan {
  /** One entry for each pair of nodes between which a key moves, ordered by from and to. */
  readonly moves: readonly { readonly from: string; readonly to: string; readonly keys: readonly Key[] }[];
  /** The share of the keys that moves, 0 .. 1. */
  readonly share: number;
  /** The least share that must move for every node to get its new number of keys. */
  readonly least: number;
}

/** Plans the migration of given keys between any two placements. @throws MismatchedHashError, NoNodesError */
export function planKeys(before: Placement, after: Placement, keys: Iterable<Key>): KeyPlan {
  assertSameHashing(checkedPlacement(before), checkedPlacement(after));
  const moves = new Map<string, { from: string; to: string; keys: Key[] }>();
  const gains = new Map<string, number>();
  let count = 0;
  let moved = 0;
  for (const key of keys) {
    const hash = before.hash(key);
    const [from, to] = [before.ownerAt(hash), after.ownerAt(hash)];
    count += 1;
    if (from === to) continue;
    moved += 1;
    gains.set(from, (gains.get(from) ?? 0) - 1);
    gains.set(to, (gains.get(to) ?? 0) + 1);
    const move = moves.get(pair(from, to)) ?? { from, to, keys: [] };
    moves.set(pair(from, to), move);
    move.keys.push(key);
  }
  const all = Math.max(1, count);
  return { moves: [...moves.values()].sort(byPair), share: moved / all, least: sumOfGains(gains) / all };
}

/** The exact share of all hashes that each node owns. O(cells). @throws NoNodesError */
export function shares(placement: CellPlacement): Map<string, number> {
  const owned = new Map<string, number>();
  for (const { id } of checkedCells(placement).nodes()) owned.set(id, 0);
  for (let cell = 0; cell < placement.cells; cell++) {
    const start = cellStart(cell, placement.cells);
    const owner = placement.ownerAt(start);
    owned.set(owner, owned.get(owner)! + cellStart(cell + 1, placement.cells) - start);
  }
  for (const [id, hashes] of owned) owned.set(id, hashes / HASHES);
  return owned;
}

function assertSameHashing(before: Placement, after: Placement): void {
  if (before.hashing === after.hashing) return;
  throw new MismatchedHashError(
    `The placements hash keys differently (${before.hashing} and ${after.hashing}): use the same hash function and seed for both.`,
  );
}

/** Collects the ranges that move, by the nodes they move between. */
class MoveCollector {
  readonly #moves: Map<string, { from: string; to: string; hashes: number; ranges: HashRange[] }> = new Map();
  readonly #gains: Map<string, number> = new Map();

  /** The latest range with its owners. It grows while the owners stay the same. */
  #start = 0;
  #end = 0;
  #before: readonly string[] = [];
  #after: readonly string[] = [];

  add(start: number, end: number, before: readonly string[], after: readonly string[]): void {
    if (start !== this.#end || !areEqual(before, this.#before) || !areEqual(after, this.#after)) {
      this.#collect({ start: this.#start, end: this.#end }, this.#before, this.#after);
      this.#start = start;
      this.#before = before;
      this.#after = after;
    }
    this.#end = end;
  }

  #collect(range: HashRange, before: readonly string[], after: readonly string[]): void {
    const gained = after.filter((id) => !before.includes(id));
    const lost = before.filter((id) => !after.includes(id));
    const size = range.end - range.start;
    for (const id of lost) this.#gains.set(id, (this.#gains.get(id) ?? 0) - size);
    for (const [position, to] of gained.entries()) {
      this.#gains.set(to, (this.#gains.get(to) ?? 0) + size);
      this.#append(lost[position] ?? before[0]!, to, range);
    }
  }

  plan(hashing: string): MigrationPlan {
    this.add(HASHES, HASHES, [], []);
    const all = [...this.#moves.values()].sort(byPair);
    const moves = all.map(({ from, to, hashes, ranges }) => ({ from, to, share: hashes / HASHES, ranges }));
    const hashes = all.reduce((sum, move) => sum + move.hashes, 0);
    return { hashing, moves, share: hashes / HASHES, least: sumOfGains(this.#gains) / HASHES };
  }

  #append(from: string, to: string, range: HashRange): void {
    const move = this.#moves.get(pair(from, to)) ?? { from, to, hashes: 0, ranges: [] };
    if (move.hashes === 0) this.#moves.set(pair(from, to), move);
    move.hashes += range.end - range.start;
    const last = move.ranges.at(-1);
    if (last?.end === range.start)
      move.ranges[move.ranges.length - 1] = { start: last.start, end: range.end };
    else move.ranges.push(range);
  }
}

function areEqual(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((id, at) => id === b[at]);
}

function pair(from: string, to: string): string {
  return `${from.length}:${from}${to}`;
}

function byPair(a: { from: string; to: string }, b: { from: string; to: string }): number {
  if (a.from !== b.from) return a.from < b.from ? -1 : 1;
  return a.to < b.to ? -1 : Number(a.to > b.to);
}

function sumOfGains(gains: ReadonlyMap<string, number>): number {
  let sum = 0;
  for (const gain of gains.values()) sum += Math.max(0, gain);
  return sum;
}
