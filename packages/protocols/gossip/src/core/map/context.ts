import { murmur3 } from "@coterie/hashing";
import type { Runs } from "../../gen/replica.ts";
import { fanout } from "./merkle.ts";

/** The counts of an opening above `after`, up to and including `upTo`. */
export type Run = readonly [opening: number, after: number, upTo: number];

/** The digest tree has three levels below its root, and is numbered like a `MerkleTree`. */
const leaves = fanout ** 3;
export const firstLeaf: number = (leaves - 1) / (fanout - 1);
/** An opening with more runs than this is scattered. */
const scatteredRuns = 128;
/** A shorter list is copied when it grows, so that it has no spare capacity. */
const copiedMax = 1_024;

interface Leaf {
  /**
   * Sorted pairs of an opening and a count. An opening's first count ends the run that begins at 1, and may be 0. The following
   * counts end a gap and a run in turn. So an opening without gaps takes 16 bytes.
   */
  pairs: number[];
  /** Computed when a peer asks, so that writes do not pay for it. */
  digest: Summary | undefined;
}

/** The two halves of a digest, and about how many runs it covers. */
export interface Summary {
  high: number;
  low: number;
  size: number;
}

/** A set of dots. A dot names one write, by the id of the opening that made it and a count from 1. */
export class Context {
  readonly #leaves: Map<number, Leaf> = new Map();
  /** The number of runs. It includes an empty first run for each opening whose first write is missing. */
  size = 0;

  has(opening: number, count: number): boolean {
    return this.covers([opening, count - 1, count]);
  }

  covers([opening, after, upTo]: Run): boolean {
    const pairs = this.#pairsOf(opening);
    const at = indexAbove(pairs, opening, after);
    return pairs[at] === opening && pairs[at + 1]! >= upTo && (at - indexAbove(pairs, opening, -1)) % 4 === 0;
  }

  /** The count up to which no write of an opening is missing. */
  countOf(opening: number): number {
    const pairs = this.#pairsOf(opening);
    const at = indexAbove(pairs, opening, -1);
    return pairs[at] === opening ? pairs[at + 1]! : 0;
  }

  /** Whether an opening has so many gaps that adding single dots is slow. */
  isScattered(opening: number): boolean {
    const pairs = this.#pairsOf(opening);
    return pairs[indexAbove(pairs, opening, -1) + 4 * scatteredRuns] === opening;
  }

  /** Returns whether the run had a new dot. */
  add(run: Run): boolean {
    const [opening, after, upTo] = run;
    if (upTo <= after || this.covers(run)) return false;
    const leaf = this.#leaves.get(leafOf(opening)) ?? { pairs: [], digest: undefined };
    if (leaf.pairs.length === 0) this.#leaves.set(leafOf(opening), leaf);
    const first = indexAbove(leaf.pairs, opening, -1);
    if (leaf.pairs[first] !== opening) {
      replace(leaf, first, 0, [opening, 0]);
      this.size++;
    }
    // The counts within the run go. Each end of the run that lies in a gap becomes a count.
    const from = indexAbove(leaf.pairs, opening, after - 1);
    const to = indexAbove(leaf.pairs, opening, upTo);
    const ends: number[] = [];
    if ((from - first) % 4 !== 0) ends.push(opening, after);
    if ((to - first) % 4 !== 0) ends.push(opening, upTo);
    replace(leaf, from, to - from, ends);
    this.size += (ends.length - (to - from)) / 4;
    leaf.digest = undefined;
    return true;
  }

  /** The runs below a node of the digest tree. */
  *runs(node = 0): Generator<Run> {
    for (const { pairs } of this.#leavesBelow(node))
      for (let at = 0; at < pairs.length; at += 2) {
        const opening = pairs[at]!;
        const after = at > 0 && pairs[at - 2] === opening ? pairs[at + 1]! : undefined;
        if (after !== undefined) at += 2;
        if (pairs[at + 1]! > 0) yield [opening, after ?? 0, pairs[at + 1]!];
      }
  }

  summaryOf(node: number): Summary {
    const sum = { high: 0, low: 0, size: 0 };
    for (const leaf of this.#leavesBelow(node)) {
      leaf.digest ??= summarize(leaf.pairs);
      sum.high = (sum.high ^ leaf.digest.high) >>> 0;
      sum.low = (sum.low ^ leaf.digest.low) >>> 0;
      sum.size += leaf.digest.size;
    }
    return sum;
  }

  #pairsOf(opening: number): readonly number[] {
    return this.#leaves.get(leafOf(opening))?.pairs ?? [];
  }

  #leavesBelow(node: number): Iterable<Leaf> {
    if (node === 0) return this.#leaves.values();
    let [first, count] = [node, 1];
    for (; first < firstLeaf; count *= fanout) first = first * fanout + 1;
    const found: Leaf[] = [];
    for (let i = 0; i < count; i++) {
      const leaf = this.#leaves.get(first + i);
      if (leaf) found.push(leaf);
    }
    return found;
  }
}

function leafOf(opening: number): number {
  return firstLeaf + (opening & (leaves - 1));
}

/** The index of the first pair after this one. */
function indexAbove(pairs: readonly number[], opening: number, count: number): number {
  let low = 0;
  for (let high = pairs.length / 2; low < high;) {
    const middle = (low + high) >>> 1;
    const found = pairs[2 * middle]!;
    if (found < opening || (found === opening && pairs[2 * middle + 1]! <= count)) low = middle + 1;
    else high = middle;
  }
  return 2 * low;
}

function replace(leaf: Leaf, at: number, length: number, numbers: readonly number[]): void {
  if (length === numbers.length) for (let i = 0; i < length; i++) leaf.pairs[at + i] = numbers[i]!;
  else if (leaf.pairs.length < copiedMax) leaf.pairs = leaf.pairs.toSpliced(at, length, ...numbers);
  else leaf.pairs.splice(at, length, ...numbers);
}

function summarize(pairs: readonly number[]): Summary {
  const view = new DataView(new ArrayBuffer(8 * pairs.length));
  for (let i = 0; i < pairs.length; i++) view.setFloat64(8 * i, pairs[i]!);
  const bytes = new Uint8Array(view.buffer);
  // Signed, so that the engine stores them without a further object.
  return { high: murmur3.bytes(bytes, 1) | 0, low: murmur3.bytes(bytes, 2) | 0, size: pairs.length / 2 };
}

/** Runs as they are sent and stored, in at least one page. */
export function* packed(runs: Iterable<Run>, perPage: number): Generator<Runs> {
  let page: Runs = { openings: [], after: [], upTo: [] };
  for (const [opening, after, upTo] of runs) {
    if (page.openings.length >= perPage) {
      yield page;
      page = { openings: [], after: [], upTo: [] };
    }
    page.openings.push(opening);
    page.after.push(after);
    page.upTo.push(upTo);
  }
  yield page;
}

export function unpacked(runs: Runs | undefined): Run[] {
  return runs?.openings.map((opening, i): Run => [opening, runs.after[i]!, runs.upTo[i]!]) ?? [];
}
