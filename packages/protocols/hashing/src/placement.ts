import type { Key } from "./hash/key.ts";
import type { Node, PlacedNode } from "./node.ts";

/**
 * Decides which node owns a key. All strategies of this package implement it.
 *
 * The owner depends only on the nodes, the options and the key. It is the same in every process and on every platform,
 * and does not depend on the order in which nodes were added, except for `JumpHash`, `AnchorHash` and `Ketama`.
 */
export interface Placement {
  /** The strategy's name in the fingerprint. */
  readonly strategy: string;
  /** Hash function and seed. Placements with the same value give a key the same hash. */
  readonly hashing: string;
  /** The number of nodes. */
  readonly size: number;
  /** Changes whenever a node is added or removed, so that you can tell when data derived from the placement is stale. */
  readonly revision: number;

  has(id: string): boolean;
  /** The nodes by id; by bucket for `JumpHash` and `AnchorHash`; in the order in which they were added for `Ketama`. */
  nodes(): readonly PlacedNode[];

  /** The key's hash, 0 .. 2^32 - 1. @throws InvalidKeyError */
  hash(key: Key): number;
  /** The node that owns the key. @throws NoNodesError, InvalidKeyError */
  owner(key: Key): string;
  /**
   * The nodes for a key's replicas, the owner first: `count` different nodes, or all if there are fewer. They are in
   * different zones as far as possible, and otherwise spread evenly over the zones that have enough nodes.
   * @throws NoNodesError, InvalidKeyError, InvalidOptionError
   */
  owners(key: Key, count: number): string[];
  /** Like `owner`, for a hash instead of a key. @throws NoNodesError, InvalidOptionError */
  ownerAt(hash: number): string;
  /** Like `owners`, for a hash instead of a key. @throws NoNodesError, InvalidOptionError */
  ownersAt(hash: number, count: number): string[];

  /** @throws InvalidNodeError, DuplicateNodeError, CapacityError */
  add(node: string | Node): void;
  /** @throws UnknownNodeError */
  remove(id: string): void;

  /**
   * Equal in two processes if and only if they place every key on the same node. Consists of the strategy with its
   * version, the hash function, the seed, the options and a digest of the nodes. O(nodes) after a change.
   */
  fingerprint(): string;
}

/**
 * A placement that divides the hashes into equal cells, each with one owner. Hash h is in cell floor(h * cells / 2^32).
 * A migration between two such placements can be planned in ranges of hashes, without knowing the keys.
 */
export interface CellPlacement extends Placement {
  readonly cells: number;
}
