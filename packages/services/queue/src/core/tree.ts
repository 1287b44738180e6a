import sorted from "sorted-btree";

// `sorted-btree` is a CommonJS package: Node.js imports its `exports`, but Bun and some bundlers import the class.
const BTree: typeof sorted.default = sorted.default ?? sorted;

/** A sorted map. `clone` is O(1), and later changes of the tree do not affect the clone. */
export type Tree<Key, Value = undefined> = InstanceType<typeof sorted.default<Key, Value>>;

export function tree<Key, Value = undefined>(compare: (a: Key, b: Key) => number): Tree<Key, Value> {
  return new BTree<Key, Value>(undefined, compare);
}
