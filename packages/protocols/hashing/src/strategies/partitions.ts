import type { Key } from "../hash/key.ts";
import { mix, scale } from "../hash/mix.ts";
import type { Node, PlacedNode } from "../node.ts";
import { checkedHash, checkedInteger, checkedPlacement } from "../options.ts";
import type { CellPlacement, Placement } from "../placement.ts";
import { throwNoNodes } from "./strategy.ts";

/** Processes that share a placement must use the same options. */
export interface PartitionOptions {
  /** The number of partitions, 1 to 2^20, default 16,384. Use at least 100 for each node. A change moves most of the data. */
  readonly partitions?: number | undefined;
}

/**
 * Divides the hashes into a fixed number of equal partitions, and places partitions instead of keys with another
 * placement (strategy 3 of the Dynamo paper, section 6.2). Keys then always move a whole partition at a time.
 *
 * `owner` O(1). After any change, including changes to the inner placement itself, the next lookup places all partitions again.
 */
export class Partitions implements CellPlacement {
  readonly strategy = "partitions";
  readonly cells: number;
  readonly #inner: Placement;
  #owners: string[] = [];
  #revision = -1;

  constructor(inner: Placement, options: PartitionOptions = {}) {
    this.#inner = checkedPlacement(inner);
    this.cells = checkedInteger("partitions", options.partitions ?? 16_384, 1, 1_048_576);
  }

  get hashing(): string {
    return this.#inner.hashing;
  }

  get size(): number {
    return this.#inner.size;
  }

  get revision(): number {
    return this.#inner.revision;
  }

  has(id: string): boolean {
    return this.#inner.has(id);
  }

  nodes(): readonly PlacedNode[] {
    return this.#inner.nodes();
  }

  hash(key: Key): number {
    return this.#inner.hash(key);
  }

  /** The partition, 0 .. cells - 1, that holds the key. */
  partition(key: Key): number {
    return scale(this.#inner.hash(key), this.cells);
  }

  owner(key: Key): string {
    return this.#ownerOf(this.partition(key));
  }

  ownerAt(hash: number): string {
    return this.#ownerOf(scale(checkedHash(hash), this.cells));
  }

  owners(key: Key, count: number): string[] {
    return this.#inner.ownersAt(partitionHash(this.partition(key)), count);
  }

  ownersAt(hash: number, count: number): string[] {
    return this.#inner.ownersAt(partitionHash(scale(checkedHash(hash), this.cells)), count);
  }

  add(node: string | Node): void {
    this.#inner.add(node);
  }

  remove(id: string): void {
    this.#inner.remove(id);
  }

  fingerprint(): string {
    return `${this.strategy}-v1/partitions=${this.cells}/${this.#inner.fingerprint()}`;
  }

  #ownerOf(partition: number): string {
    if (this.#revision !== this.#inner.revision) this.#placePartitions();
    return this.#owners[partition]!;
  }

  #placePartitions(): void {
    if (this.#inner.size === 0) throwNoNodes();
    this.#owners = Array.from({ length: this.cells }, (_, at) => this.#inner.ownerAt(partitionHash(at)));
    this.#revision = this.#inner.revision;
  }
}

/** Hashes a partition's number, because some strategies use only the high bits. */
function partitionHash(partition: number): number {
  return mix(partition + 0x9e3779b9) >>> 0;
}
