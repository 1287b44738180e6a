import { type Hash, nodeHash } from "./hashes.ts";

/** The entries from `start` up to, but not including, `end`. */
export interface Range {
  readonly start: number;
  readonly end: number;
}

/** A full subtree with 2^level entries, starting at index * 2^level. */
export interface Subtree {
  readonly level: number;
  readonly index: number;
}

/** Returns the greatest k with 2^k <= n, for n from 1 to 2^53. Bit shifts only work up to 2^31. */
export function log2(n: number): number {
  const high = Math.floor(n / 2 ** 32);
  return high > 0 ? 63 - Math.clz32(high) : 31 - Math.clz32(n);
}

/** A tree splits after the greatest power of two that is less than its size. */
function middleOf({ start, end }: Range): number {
  return start + 2 ** log2(end - start - 1);
}

/** Returns the parts of a tree whose hashes prove the inclusion of an entry, from the leaf up (RFC 6962, 2.1.1). */
export function inclusionPath(index: number, size: number): Range[] {
  const path: Range[] = [];
  for (let within: Range = { start: 0, end: size }; within.end - within.start > 1;) {
    const [left, right] = halvesOf(within);
    const isLeft = index < right.start;
    path.push(isLeft ? right : left);
    within = isLeft ? left : right;
  }
  return path.reverse();
}

/** Returns the parts whose hashes prove that a tree extends an earlier tree with `first` entries (RFC 6962, 2.1.2). */
export function consistencyPath(first: number, size: number): Range[] {
  const path: Range[] = [];
  let within: Range = { start: 0, end: size };
  while (within.end !== first) {
    const [left, right] = halvesOf(within);
    const isLeft = first <= right.start;
    path.push(isLeft ? right : left);
    within = isLeft ? left : right;
  }
  // If this part is the whole earlier tree, the verifier already knows its root.
  if (within.start > 0) path.push(within);
  return path.reverse();
}

function halvesOf(range: Range): [Range, Range] {
  const middle = middleOf(range);
  return [
    { start: range.start, end: middle },
    { start: middle, end: range.end },
  ];
}

/** Returns the full subtrees of a part of a tree, from left to right. */
export function subtreesOf({ start, end }: Range): Subtree[] {
  const subtrees: Subtree[] = [];
  for (let from = start; from < end;) {
    const level = log2(end - from);
    subtrees.push({ level, index: from / 2 ** level });
    from += 2 ** level;
  }
  return subtrees;
}

/** Returns the hash of a non-empty part of a tree from the hashes of its full subtrees. */
export function hashOf(range: Range, at: (subtree: Subtree) => Hash): Hash {
  return subtreesOf(range)
    .map(at)
    .reduceRight((right, left) => nodeHash(left, right));
}
