import { CapacityError, DuplicateNodeError, InvalidNodeError, UnknownNodeError } from "./errors.ts";
import type { KeyHash } from "./hash/key.ts";
import { type Node, type PlacedNode, toNode, type Weights } from "./node.ts";

/** Indices of nodes are stored in 16 bits. */
export const NODES_MAX = 65_536;

/** Makes a node's second hash differ from its first. */
const SALT = 0x9747b28c;

export interface Zoned {
  /** A number below the roster's size for each node's zone. A node without a zone is its own zone. */
  readonly zoneOf: readonly number[];
  /** The round, from 0, in which the first, second and each further replica is chosen. */
  readonly rounds: readonly number[];
}

/** The nodes of one placement. Removing a node changes the last node's index, so ties are broken by id, not by index. */
export class Roster {
  /** The id of each node, by the node's index. */
  readonly ids: string[] = [];
  readonly weights: number[] = [];
  readonly zones: (string | undefined)[] = [];
  /** Two independent 32-bit hashes of each id; the second is odd. With a single hash, ids could collide. */
  first: Int32Array = new Int32Array(16);
  second: Int32Array = new Int32Array(16);
  revision = 0;
  readonly #hash: KeyHash;
  readonly #indices: Map<string, number> = new Map();
  /** The number of nodes of each weight. */
  readonly #weightCounts: Map<number, number> = new Map();
  #sorted: number[] | undefined;
  #zoned: Zoned | undefined;
  /** 0 if it and the total are out of date. */
  #highestWeight = 0;
  #totalWeight = 0;

  constructor(hash: KeyHash) {
    this.#hash = hash;
  }

  get size(): number {
    return this.ids.length;
  }

  get equalWeights(): boolean {
    return this.#weightCounts.size <= 1;
  }

  get highestWeight(): number {
    if (this.#highestWeight === 0) this.#weigh();
    return this.#highestWeight;
  }

  get totalWeight(): number {
    if (this.#highestWeight === 0) this.#weigh();
    return this.#totalWeight;
  }

  has(id: string): boolean {
    return this.#indices.has(id);
  }

  node(index: number): PlacedNode {
    return { id: this.ids[index]!, weight: this.weights[index]!, zone: this.zones[index] };
  }

  /** Checks a node before it is added. @throws InvalidNodeError, DuplicateNodeError, CapacityError */
  admit(given: string | Node, weights?: Weights): PlacedNode {
    const node = toNode(given, weights);
    if (this.#indices.has(node.id)) throw new DuplicateNodeError(node.id);
    if (this.size >= NODES_MAX) throw new CapacityError(`A placement can have at most ${NODES_MAX} nodes.`);
    return node;
  }

  /** Adds a node that `admit` checked. Returns its index. */
  append(node: PlacedNode): number {
    const index = this.size;
    if (index === this.first.length) this.#grow();
    this.ids.push(node.id);
    this.weights.push(node.weight);
    this.zones.push(node.zone);
    this.first[index] = this.#hash.salted(node.id, 0);
    this.second[index] = this.#hash.salted(node.id, SALT) | 1;
    this.#indices.set(node.id, index);
    this.#weightCounts.set(node.weight, (this.#weightCounts.get(node.weight) ?? 0) + 1);
    this.#changed();
    return index;
  }

  /** @throws UnknownNodeError */
  indexOf(id: string): number {
    const index = this.#indices.get(id);
    if (index === undefined) throw new UnknownNodeError(id);
    return index;
  }

  /** Removes a node. The node with the last index gets the free index. */
  delete(index: number): void {
    const last = this.size - 1;
    const weight = this.weights[index]!;
    this.#indices.delete(this.ids[index]!);
    this.#weightCounts.set(weight, this.#weightCounts.get(weight)! - 1);
    if (this.#weightCounts.get(weight) === 0) this.#weightCounts.delete(weight);
    if (index !== last) {
      this.ids[index] = this.ids[last]!;
      this.weights[index] = this.weights[last]!;
      this.zones[index] = this.zones[last];
      this.first[index] = this.first[last]!;
      this.second[index] = this.second[last]!;
      this.#indices.set(this.ids[index]!, index);
    }
    this.ids.pop();
    this.weights.pop();
    this.zones.pop();
    this.#changed();
  }

  /** Whether node a wins a tie against node b: by id, in the order of UTF-16 code units. */
  precedes(a: number, b: number): boolean {
    return this.ids[a]! < this.ids[b]!;
  }

  /** All indices, ordered by id. */
  sorted(): readonly number[] {
    this.#sorted ??= this.ids.map((_, index) => index).sort((a, b) => (this.precedes(a, b) ? -1 : 1));
    return this.#sorted;
  }

  zoned(): Zoned {
    this.#zoned ??= countZones(this.zones);
    return this.#zoned;
  }

  /** The indices of the nodes that another roster lacks, or has with another weight or zone. */
  missingFrom(other: Roster): number[] {
    return [...this.ids.keys()].filter((index) => {
      const there = other.#indices.get(this.ids[index]!) ?? -1;
      return other.weights[there] !== this.weights[index] || other.zones[there] !== this.zones[index];
    });
  }

  #weigh(): void {
    this.#totalWeight = 0;
    for (const [weight, count] of this.#weightCounts) {
      this.#totalWeight += weight * count;
      this.#highestWeight = Math.max(this.#highestWeight, weight);
    }
  }

  #grow(): void {
    const { first, second } = this;
    this.first = new Int32Array(2 * first.length);
    this.second = new Int32Array(2 * second.length);
    this.first.set(first);
    this.second.set(second);
  }

  #changed(): void {
    this.#zoned = undefined;
    this.#highestWeight = 0;
    this.revision += 1;
    this.#sorted = undefined;
  }
}

function countZones(zones: readonly (string | undefined)[]): Zoned {
  const firsts = new Map<string, number>();
  const zoneOf = zones.map((zone, index) => {
    if (zone === undefined) return index;
    if (!firsts.has(zone)) firsts.set(zone, index);
    return firsts.get(zone)!;
  });
  const sizes = new Int32Array(zones.length);
  return { zoneOf, rounds: zoneOf.map((zone) => sizes[zone]!++).sort((a, b) => a - b) };
}

/** Refuses a single string, whose letters would otherwise become nodes. @throws InvalidNodeError */
export function checkedNodes(nodes: Iterable<string | Node>): Iterable<string | Node> {
  if (typeof nodes === "string" || typeof nodes?.[Symbol.iterator] !== "function")
    throw new InvalidNodeError("Nodes must be an array (or another iterable) of ids or nodes.");
  return nodes;
}
