import sorted from "sorted-btree";

// `sorted-btree` is a CommonJS package: Node.js imports its `exports`, but Bun and some bundlers import the class.
// TypeScript's resolutions `nodenext` and `bundler` differ in the same way.
const BTree: typeof sorted extends { default: infer Class } ? Class : typeof sorted =
  sorted.default ?? sorted;

/** A sorted map. `clone` is O(1), and later changes of the tree do not affect the clone. */
export type Tree<Key, Value = undefined> = InstanceType<typeof BTree<Key, Value>>;

export function tree<Key, Value = undefined>(compare: (a: Key, b: Key) => number): Tree<Key, Value> {
  return new BTree<Key, Value>(undefined, compare);
}
