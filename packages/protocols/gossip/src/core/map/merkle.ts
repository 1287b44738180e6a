/** Children of each inner node. */
export const fanout = 16;
/** Maximum number of digests in one request. The answer may contain 16 child digests for each of them. */
export const digestsMax = 64;

/**
 * A Merkle tree of fixed shape over keyed items. The first bits of a key's hash select its leaf. Every node holds the XOR of
 * the 64-bit hashes of all items below it, so adding and removing an item are the same operation, in O(depth). The hashes of a
 * node are equal in two trees if and only if the items below it are equal. Hash collisions have probability 2^-64. Nodes are
 * numbered level by level, from 0 for the root.
 */
export class MerkleTree {
  readonly depth: number;
  /** Number of the first leaf. */
  readonly leavesFrom: number;
  readonly size: number;
  readonly #high: Int32Array;
  readonly #low: Int32Array;

  /** `depth`: number of levels below the root, which gives 16^depth leaves. Uses 8 bytes per tree node. */
  constructor(depth: number) {
    this.depth = depth;
    this.leavesFrom = (fanout ** depth - 1) / (fanout - 1);
    this.size = this.leavesFrom + fanout ** depth;
    this.#high = new Int32Array(this.size);
    this.#low = new Int32Array(this.size);
  }

  leafOf(hash: number): number {
    return this.leavesFrom + (hash >>> (32 - 4 * this.depth));
  }

  isLeaf(node: number): boolean {
    return node >= this.leavesFrom;
  }

  /** The number of a node's first child. The other children have the next numbers. */
  firstChild(node: number): number {
    return node * fanout + 1;
  }

  high(node: number): number {
    return this.#high[node]! >>> 0;
  }

  low(node: number): number {
    return this.#low[node]! >>> 0;
  }

  equals(node: number, high: number, low: number): boolean {
    return this.#high[node] === (high | 0) && this.#low[node] === (low | 0);
  }

  /** Adds an item to its leaf, or removes it. */
  toggle(leaf: number, high: number, low: number): void {
    for (let node = leaf; ; node = Math.floor((node - 1) / fanout)) {
      this.#high[node]! ^= high;
      this.#low[node]! ^= low;
      if (node === 0) return;
    }
  }
}
