import { firstIndex } from "../collections.ts";

/** The elements `[from, to)` of the old sequence become the elements `[start, end)` of the new sequence. */
export type Hunk = [from: number, to: number, start: number, end: number];

/** The most differences that one search looks for. A search takes time and memory in proportion to the square. */
const DEPTH_MAX = 512;
/** The number of consecutive elements that identify a place in a long sequence. */
const ANCHOR_SIZE = 6;

/**
 * The differences between two sequences, in order. Up to 512 differences, the result is the shortest (Myers, "An O(ND)
 * Difference Algorithm and Its Variations", 1986). With more differences, the sequences are first split at passages that occur
 * once in each. Ranges that have little in common become one hunk, so the time is nearly linear for any input.
 */
export function hunksBetween(before: readonly string[], after: readonly string[]): Hunk[] {
  const hunks: Hunk[] = [];
  const add = (from: number, to: number, start: number, end: number): void => {
    const last = hunks.at(-1);
    if (last?.[1] === from && last[3] === start) [last[1], last[3]] = [to, end];
    else if (from < to || start < end) hunks.push([from, to, start, end]);
  };
  const compare = ([from, to, start, end]: Hunk, maySplit: boolean): void => {
    for (; from < to && start < end && before[to - 1] === after[end - 1]; to--) end--;
    while (from < to && start < end) {
      const { found, x, y } = search(before, after, [from, to, start, end]);
      const isPartial = x < to || y < end;
      const anchors = isPartial && maySplit ? anchorsOf(before, after) : [];
      maySplit = false;
      for (const [left, right] of anchors)
        if (left >= from && left < to && right >= start && right < end) {
          compare([from, left, start, right], false);
          [from, start] = [left + 1, right + 1];
        }
      if (anchors.length > 0) continue;
      if (isPartial && x - from + y - start < 8 * DEPTH_MAX) break;
      for (const hunk of found) add(...hunk);
      [from, start] = [x, y];
    }
    add(from, to, start, end);
  };
  compare([0, before.length, 0, after.length], true);
  return hunks;
}

/** Finds the shortest way through a range. If there are too many differences, finds the way to the furthest point `x`, `y`. */
function search(
  before: readonly string[],
  after: readonly string[],
  [from, to, start, end]: Hunk,
): { found: Hunk[]; x: number; y: number } {
  // `rows[depth][removals]` is the furthest index in `before` after `depth` differences; -1 if that is outside the range.
  const rows: number[][] = [];
  const shift = (depth: number, removals: number): number => start - from + depth - 2 * removals;
  const entry = (depth: number, removals: number): number => {
    if (depth === 0) return from;
    const left = removals > 0 ? rows[depth - 1]![removals - 1]! : -1;
    const above = removals < depth ? rows[depth - 1]![removals]! : -1;
    return Math.max(
      left >= 0 && left < to ? left + 1 : -1,
      above + shift(depth, removals) <= end ? above : -1,
    );
  };
  let [depth, removals, x, y] = [0, 0, from, start];
  for (let d = 0; d <= DEPTH_MAX && (x < to || y < end); d++) {
    rows.push([]);
    for (let r = 0; r <= d; r++) {
      let left = entry(d, r);
      let right = left + shift(d, r);
      for (; left >= 0 && left < to && right < end && before[left] === after[right]; left++) right++;
      rows[d]!.push(left);
      if (left >= 0 && left + right > x + y) [depth, removals, x, y] = [d, r, left, right];
    }
  }
  const found: Hunk[] = [];
  for (; depth > 0; depth--) {
    const left = entry(depth, removals);
    const right = left + shift(depth, removals);
    const isRemoval = left > 0 && rows[depth - 1]![removals - 1] === left - 1;
    found.push(isRemoval ? [left - 1, left, right, right] : [left, left, right - 1, right]);
    if (isRemoval) removals--;
  }
  return { found: found.reverse(), x, y };
}

/** The longest ascending series of index pairs at which both sequences have a passage that occurs once in each. */
function anchorsOf(before: readonly string[], after: readonly string[]): (readonly [number, number])[] {
  const [lefts, rights] = [passagesOf(before), passagesOf(after)];
  type Link = readonly [left: number, right: number, previous: Link | undefined];
  const tails: Link[] = [];
  for (const [hash, left] of lefts) {
    const right = rights.get(hash) ?? -1;
    if (left < 0 || right < 0 || before[left] !== after[right]) continue;
    // Hashes can collide.
    if (before[left - 1] !== after[right - 1]) continue;
    const at = firstIndex(0, tails.length, (i) => tails[i]![1] > right);
    tails[at] = [left, right, tails[at - 1]];
  }
  const anchors: [number, number][] = [];
  for (let link = tails.at(-1); link !== undefined; link = link[2]) anchors.push([link[0], link[1]]);
  return anchors.reverse();
}

/** The last index of passages by their hash; -1 if a passage occurs twice. Of a long sequence, only a sample is listed. */
function passagesOf(elements: readonly string[]): Map<number, number> {
  const passages = new Map<number, number>();
  const hashes: number[] = [];
  for (const [at, element] of elements.entries()) {
    let hash = 0;
    for (let i = 0; i < element.length; i++) hash = Math.imul(hash ^ element.charCodeAt(i), 0x01000193);
    hashes.push(hash);
    for (let i = 1; i < ANCHOR_SIZE && i <= at; i++) hash = Math.imul(hash, 0x2c1b3c6d) + hashes[at - i]!;
    if (at < 65_536 || (hash & 0xf000) === 0) passages.set(hash >> 1, passages.has(hash >> 1) ? -1 : at);
  }
  return passages;
}
