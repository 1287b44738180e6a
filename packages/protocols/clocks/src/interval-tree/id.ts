/**
 * An identity: the parts of the interval [0, 1) in which a participant may count events. 0 is none, 1 is all, and a pair
 * describes the two halves. Always in the paper's normal form, without [0, 0] and [1, 1].
 */
export type Id = 0 | 1 | readonly [Id, Id];

/** Creates a pair in normal form. */
export function pair(left: Id, right: Id): Id {
  if (left === 0 && right === 0) return 0;
  return left === 1 && right === 1 ? 1 : [left, right];
}

/** Splits an identity into two disjoint ones (the paper's split, for fork). */
export function split(id: Id): [Id, Id] {
  if (id === 0) return [0, 0];
  const [left, right] = id === 1 ? ([1, 1] as const) : id;
  if (left !== 0 && right !== 0) return [pair(left, 0), pair(0, right)];
  const [a, b] = split(left === 0 ? right : left);
  return left === 0 ? [pair(0, a), pair(0, b)] : [pair(a, 0), pair(b, 0)];
}

/** Combines two identities; undefined if they overlap (the paper's sum, for join). */
export function sum(a: Id, b: Id): Id | undefined {
  if (a === 0) return b;
  if (b === 0) return a;
  if (a === 1 || b === 1) return undefined;
  const left = sum(a[0], b[0]);
  const right = sum(a[1], b[1]);
  return left === undefined || right === undefined ? undefined : pair(left, right);
}

/** Returns the number of nested pairs. */
export function depthOfId(id: Id): number {
  return typeof id === "number" ? 0 : 1 + Math.max(depthOfId(id[0]), depthOfId(id[1]));
}
