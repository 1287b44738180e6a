import type { HashOptions, Key } from "../hash/key.ts";
import { HASHES, mix } from "../hash/mix.ts";
import { checkedUnweighted, type Node, type PlacedNode } from "../node.ts";
import { checkedInteger } from "../options.ts";
import { checkedNodes } from "../roster.ts";
import { drawDistinct, spreadOverZones } from "./preference.ts";
import { Strategy, throwNoNodes } from "./strategy.ts";

// The paper's multiplier 2862933555777941757 as 32-bit halves, and the low half as 16-bit halves.
const HIGH = 0x27bb2ee6;
const LOW = 0x87b0b0fd;
const LOW_LOW = 0xb0fd;
const LOW_HIGH = 0x87b0;

/**
 * Jump consistent hash (Lamping and Veach, 2014, figure 1) of a 64-bit key, given as two 32-bit halves. Returns a bucket
 * from 0 to buckets - 1. Computes the paper's 64-bit generator on the halves, without BigInt.
 */
function jump(keyHigh: number, keyLow: number, buckets: number): number {
  let high = keyHigh;
  let low = keyLow >>> 0;
  let bucket = 0;
  let next = 0;
  while (next < buckets) {
    bucket = next;
    const carry = Math.floor((low * LOW_HIGH + Math.floor((low * LOW_LOW) / 65_536)) / 65_536);
    high = (Math.imul(high, LOW) + Math.imul(low, HIGH) + (carry | 0)) | 0;
    low = (Math.imul(low, LOW) + 1) >>> 0;
    if (low === 0) high = (high + 1) | 0;
    next = Math.floor((bucket + 1) * (2_147_483_648 / ((high >>> 1) + 1)));
  }
  return bucket;
}

/**
 * The paper's function for an integer key: returns the same bucket, 0 .. buckets - 1, as other implementations.
 * O(ln buckets). Hash the keys first, as `JumpHash` does, unless they are evenly distributed.
 *
 * @throws InvalidOptionError if key is not a safe integer, or buckets not from 1 to 2^31 - 1
 */
export function jumpHash(key: number, buckets: number): number {
  checkedInteger("key", key, Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER);
  checkedInteger("buckets", buckets, 1, 2_147_483_647);
  return jump(Math.floor(key / HASHES) | 0, key | 0, buckets);
}

/**
 * Jump consistent hash over named nodes: it needs no table, and shares are as even as the hashes.
 *
 * Nodes are numbered in the order given, and that order is part of the placement. Adding a node, or removing the last
 * node, moves the fewest possible keys. If you remove another node, the last node takes its number, and twice as many
 * keys move as necessary. Nodes cannot have weights.
 *
 * `owner` O(ln nodes). `add` and `remove` O(1).
 */
export class JumpHash extends Strategy {
  readonly strategy = "jump";

  constructor(nodes: Iterable<string | Node> = [], options: HashOptions = {}) {
    super(options);
    for (const node of checkedNodes(nodes)) this.add(node);
  }

  owner(key: Key): string {
    return this.roster.ids[this.indexAt(this.keys.bits(key))] ?? throwNoNodes();
  }

  /** The nodes, ordered by bucket. Another process can build the same placement from this list. */
  override nodes(): readonly PlacedNode[] {
    return this.roster.ids.map((_, index) => this.roster.node(index));
  }

  override add(node: string | Node): void {
    this.roster.append(checkedUnweighted(this.roster.admit(node), this.strategy));
  }

  protected indexAt(hash: number): number {
    return jump(hash, mix(hash + 0x9e3779b9), this.size);
  }

  protected choose(hash: number, count: number): number[] {
    const preference = drawDistinct(this.roster, (attempt) =>
      this.indexAt(attempt === 0 ? hash : mix(hash ^ mix(attempt))),
    );
    return spreadOverZones(preference, count, this.roster);
  }
}
