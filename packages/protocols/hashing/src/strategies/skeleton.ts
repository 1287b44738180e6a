import type { HashOptions, Key } from "../hash/key.ts";
import { mix } from "../hash/mix.ts";
import type { Node } from "../node.ts";
import { checkedNodes } from "../roster.ts";
import { spreadOverZones } from "./preference.ts";
import { createBranch, findLeaf, insertLeaf, type Leaf, removeLeaf, setWeight } from "./skeleton-tree.ts";
import { Strategy, throwNoNodes } from "./strategy.ts";

/**
 * Skeleton-based rendezvous hashing (Wang and Ravishankar, 2009): the nodes are the leaves of a tree, and at each level the key
 * chooses a branch by rendezvous. Use it for large placements, in which computing a score for every node would take too long.
 *
 * A node's id decides its position in the tree, so the order in which nodes are added does not matter. A branch has the weight
 * of all its leaves, which keeps shares exact. But when a node is added, the keys that its branch gains go to all nodes of the
 * branch. A change therefore moves up to d times as many keys as necessary, where d is the depth of the tree (about log16 of
 * the nodes). Branches that did not change keep their keys.
 *
 * `owner` O(log nodes). `owners` O(count * log nodes). `add` and `remove` O(log nodes) expected.
 */
export class SkeletonRendezvous extends Strategy {
  readonly strategy = "skeleton";
  readonly #root = createBranch(undefined, 0, mix(0x2545f491));
  readonly #leaves: Leaf[] = [];

  constructor(nodes: Iterable<string | Node> = [], options: HashOptions = {}) {
    super(options);
    for (const node of checkedNodes(nodes)) this.add(node);
  }

  owner(key: Key): string {
    return this.size === 0 ? throwNoNodes() : findLeaf(this.#root, this.keys.bits(key)).id;
  }

  override add(node: string | Node): void {
    const admitted = this.roster.admit(node);
    const { id, weight } = admitted;
    const index = this.roster.append(admitted);
    const [first, second] = [this.roster.first[index]!, this.roster.second[index]!];
    const leaf: Leaf = { id, index, path: [first, second], weight, seed: 0, parent: undefined };
    this.#leaves.push(leaf);
    insertLeaf(this.#root, leaf);
  }

  override remove(id: string): void {
    const index = this.roster.indexOf(id);
    removeLeaf(this.#leaves[index]!);
    this.roster.delete(index);
    const last = this.#leaves.pop()!;
    if (index === this.#leaves.length) return;
    this.#leaves[index] = last;
    last.index = index;
  }

  protected indexAt(hash: number): number {
    return this.size === 0 ? 0 : findLeaf(this.#root, hash).index;
  }

  /** Each node would own the key if all nodes before it were removed. */
  protected choose(hash: number, count: number): number[] {
    return spreadOverZones(this.#preference(hash), count, this.roster);
  }

  *#preference(hash: number): Iterable<number> {
    const excluded: Leaf[] = [];
    try {
      while (excluded.length < this.size) {
        const leaf = findLeaf(this.#root, hash);
        excluded.push(leaf);
        setWeight(leaf, 0);
        yield leaf.index;
      }
    } finally {
      for (const leaf of excluded) setWeight(leaf, this.roster.weights[leaf.index]!);
    }
  }
}
