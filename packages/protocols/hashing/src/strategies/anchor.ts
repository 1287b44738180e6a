import { CapacityError, InvalidOptionError } from "../errors.ts";
import type { HashOptions, Key } from "../hash/key.ts";
import { mix, scale } from "../hash/mix.ts";
import { digest } from "../hash/murmur3.ts";
import { checkedUnweighted, type Node, type PlacedNode } from "../node.ts";
import { checkedInteger } from "../options.ts";
import { checkedNodes, NODES_MAX } from "../roster.ts";
import { drawDistinct, spreadOverZones } from "./preference.ts";
import { Strategy, throwNoNodes } from "./strategy.ts";

/** Processes that share a placement must use the same options. */
export interface AnchorOptions extends HashOptions {
  /** The maximum number of nodes, 1 to 65,536. A lookup takes 1 + ln(capacity / nodes) hashes. */
  readonly capacity: number;
}

/** Everything that a process needs to place keys on the same nodes as another process. Plain data, which JSON preserves. */
export interface AnchorState {
  readonly capacity: number;
  /** The node of each bucket, or null. */
  readonly buckets: readonly (PlacedNode | null)[];
  /** The empty buckets, in the order in which they were emptied. The last one is filled first. */
  readonly removed: readonly number[];
}

/**
 * AnchorHash (Mendelson, Vargaftik, Barabash, Lorenz, Keslassy and Orda, 2020, algorithm 3): adding or removing any
 * node moves the fewest possible keys, shares are even, and it needs little memory.
 *
 * Owners also depend on the history of removals, so a new process must restore another process's `state()`. No weights.
 *
 * `owner` O(1 + ln(capacity / nodes)) expected. `add` and `remove` O(1).
 */
export class AnchorHash extends Strategy {
  readonly strategy = "anchor";
  readonly #capacity: number;
  /** The paper's A: 0 for a working bucket, otherwise the number of working buckets after its removal. */
  readonly #anchors: Uint32Array;
  /** The paper's K: the bucket that took a removed bucket's position in W. */
  readonly #successors: Uint32Array;
  /** The paper's W, the working buckets in their current order, and L, the position of each bucket in W. */
  readonly #working: Uint32Array;
  readonly #positions: Uint32Array;
  /** The paper's R: the removed buckets, as a stack. */
  readonly #removed: number[] = [];
  #count: number;
  readonly #nodeOf: Int32Array;
  readonly #bucketOf: number[] = [];

  constructor(nodes: Iterable<string | Node>, options: AnchorOptions) {
    super(options, ["capacity"]);
    const capacity = checkedInteger("capacity", options?.capacity, 1, NODES_MAX);
    this.#capacity = capacity;
    this.#count = capacity;
    this.#anchors = new Uint32Array(capacity);
    this.#successors = Uint32Array.from({ length: capacity }, (_, bucket) => bucket);
    this.#working = this.#successors.slice();
    this.#positions = this.#successors.slice();
    this.#nodeOf = new Int32Array(capacity).fill(-1);
    for (let bucket = capacity - 1; bucket >= 0; bucket--) this.#removeBucket(bucket);
    for (const node of checkedNodes(nodes)) this.add(node);
  }

  /** Rebuilds a placement from its `state()`. @throws InvalidOptionError, InvalidNodeError, DuplicateNodeError */
  static restore(state: AnchorState, options: HashOptions = {}): AnchorHash {
    const { capacity, buckets, removed } = state ?? {};
    const anchor = new AnchorHash([], { ...options, capacity });
    if (!Array.isArray(buckets) || !Array.isArray(removed) || buckets.length !== capacity)
      throw new InvalidOptionError("An AnchorHash state must have as many buckets as its capacity.");
    const empty = buckets.flatMap((node, bucket) => (node === null ? [bucket] : []));
    const listed = new Set(removed);
    if (removed.length !== empty.length || !empty.every((bucket) => listed.has(bucket)))
      throw new InvalidOptionError("An AnchorHash state must list each empty bucket in removed, once.");
    // All arrays follow from the stack of removals: add every bucket, then remove them in that order.
    while (anchor.#removed.length > 0) anchor.#addBucket();
    for (const bucket of removed) anchor.#removeBucket(bucket);
    for (const [bucket, node] of buckets.entries())
      if (node !== null) anchor.#fill(bucket, checkedUnweighted(anchor.roster.admit(node), anchor.strategy));
    return anchor;
  }

  /** The state to pass to `restore` in another process. */
  state(): AnchorState {
    return {
      capacity: this.#capacity,
      buckets: Array.from(this.#nodeOf, (index) => (index < 0 ? null : this.roster.node(index))),
      removed: this.#removed.slice(),
    };
  }

  owner(key: Key): string {
    return this.size === 0 ? throwNoNodes() : this.roster.ids[this.indexAt(this.keys.bits(key))]!;
  }

  /** The nodes, ordered by bucket. */
  override nodes(): readonly PlacedNode[] {
    return Array.from(this.#nodeOf)
      .filter((index) => index >= 0)
      .map((index) => this.roster.node(index));
  }

  override add(node: string | Node): void {
    const admitted = checkedUnweighted(this.roster.admit(node), this.strategy);
    if (this.size >= this.#capacity)
      throw new CapacityError(`All ${this.#capacity} buckets have a node: choose a larger capacity.`);
    this.#fill(this.#addBucket(), admitted);
  }

  override remove(id: string): void {
    const index = this.roster.indexOf(id);
    const bucket = this.#bucketOf[index]!;
    this.#removeBucket(bucket);
    this.#nodeOf[bucket] = -1;
    const last = this.#bucketOf.pop()!;
    this.roster.delete(index);
    if (bucket === last) return;
    this.#bucketOf[index] = last;
    this.#nodeOf[last] = index;
  }

  protected indexAt(hash: number): number {
    if (this.size === 0) return 0;
    const anchors = this.#anchors;
    let bucket = scale(hash, this.#capacity);
    while (anchors[bucket]! > 0) {
      const count = anchors[bucket]!;
      let next = scale(mix(hash ^ mix(bucket + 1)) >>> 0, count);
      while (anchors[next]! >= count) next = this.#successors[next]!;
      bucket = next;
    }
    return this.#nodeOf[bucket]!;
  }

  protected choose(hash: number, count: number): number[] {
    const preference = drawDistinct(this.roster, (attempt) =>
      this.indexAt(attempt === 0 ? hash : mix(hash ^ mix(~attempt)) >>> 0),
    );
    return spreadOverZones(preference, count, this.roster);
  }

  protected override describe(): string {
    return `capacity=${this.#capacity},removed=${digest(this.#removed.join())}`;
  }

  #fill(bucket: number, node: PlacedNode): void {
    this.#nodeOf[bucket] = this.roster.append(node);
    this.#bucketOf.push(bucket);
  }

  /** The paper's ADDBUCKET: undoes the last removal. */
  #addBucket(): number {
    const bucket = this.#removed.pop()!;
    this.#anchors[bucket] = 0;
    this.#positions[this.#working[this.#count]!] = this.#count;
    this.#working[this.#positions[bucket]!] = bucket;
    this.#successors[bucket] = bucket;
    this.#count += 1;
    return bucket;
  }

  /** The paper's REMOVEBUCKET. */
  #removeBucket(bucket: number): void {
    this.#removed.push(bucket);
    this.#count -= 1;
    this.#anchors[bucket] = this.#count;
    const substitute = this.#working[this.#count]!;
    this.#working[this.#positions[bucket]!] = substitute;
    this.#successors[bucket] = substitute;
    this.#positions[substitute] = this.#positions[bucket]!;
  }
}
