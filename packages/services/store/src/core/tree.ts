import sorted from "sorted-btree";

/** A sorted map. `sorted-btree` is a CommonJS package: Node.js imports its `exports`, but Bun and some bundlers import the class. */
export const Tree: typeof sorted extends { default: infer Class } ? Class : typeof sorted =
  sorted.default ?? sorted;
export type Tree<Key, Value> = InstanceType<typeof Tree<Key, Value>>;
