import type { NodeId } from "@coterie/ports";

const copies: WeakMap<readonly NodeId[], readonly NodeId[]> = new WeakMap();

/**
 * Copies a list that the core counts its quorums with. Returns the same copy until a caller changes it, because programs may
 * compare the lists by identity.
 */
export function shownIds(ids: readonly NodeId[]): readonly NodeId[] {
  const copy = copies.get(ids);
  if (copy?.length === ids.length && ids.every((id, at) => id === copy[at])) return copy;
  const fresh = [...ids];
  copies.set(ids, fresh);
  return fresh;
}
