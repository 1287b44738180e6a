import { InvalidOptionError } from "../errors.ts";
import type { HashOptions, Key } from "../hash/key.ts";
import { HASHES } from "../hash/mix.ts";
import type { Node } from "../node.ts";
import { checkedInteger } from "../options.ts";
import type { CellPlacement } from "../placement.ts";
import { checkedNodes } from "../roster.ts";
import { type Arcs, claimArcs, reassignArcs } from "./arcs.ts";
import { cheapestFirst } from "./preference.ts";
import { Strategy, throwNoNodes } from "./strategy.ts";
import { costAtLeast, costAtMost, costOf, VirtualNodes } from "./virtual-nodes.ts";

/** Processes that share a placement must use the same options. */
export interface RingOptions extends HashOptions {
  /**
   * Points on the circle for each node, 1 to 65,536, default 4,096. A node's share deviates from its fair share by about
   * 1 / sqrt(2 virtualNodes). More points make `add` slower, but not lookups.
   */
  readonly virtualNodes?: number | undefined;
  /**
   * The number of equal arcs on the circle: a power of two from 256 to 2^24, default 2^19. Each takes six bytes of memory
   * (five up to 256 nodes). With 5,000 arcs for each node, the busiest node stays within 8 % of the mean.
   */
  readonly arcs?: number | undefined;
}

/** The most nodes with which a ring works without its table. */
const NODES_WITHOUT_TABLE_MAX = 8;

/**
 * Consistent hashing (Karger et al., STOC 1997, section 4): each node has many points on a circle, and a key belongs to
 * the node with the closest point. The circle is divided into many short arcs, and all keys of an arc belong to the node
 * that is closest to its midpoint. A lookup is therefore one hash and one read from a table.
 *
 * A new node takes arcs from the other nodes, and no other arc moves. The arcs of a removed node go to the next
 * closest nodes. Without zones, `owners` returns nodes in that order: if the first is removed, the second becomes the owner.
 *
 * Filling the table takes milliseconds and megabytes, however few nodes there are. A small ring therefore compares its nodes'
 * points directly, which gives the same owners, until its lookups have cost about as much as the table would.
 *
 * `owner` O(1). `owners` O(nodes * count). `add` O(virtualNodes + arcs near its points). `remove` O(arcs).
 */
export class HashRing extends Strategy implements CellPlacement {
  readonly strategy = "ring";
  readonly cells: number;
  readonly #points: VirtualNodes;
  readonly #shift: number;
  /** For each arc: the index of the owner, and the distance to the owner's closest point in 2^-32 strata. */
  #table: Uint8Array | Uint16Array = new Uint8Array(0);
  #distances: Uint32Array = new Uint32Array(0);
  /** The number of lookups until the table is built; 0 once it exists. */
  #lookupsUntilTable: number;
  /** An upper bound on the owners' costs, computed when the ring had `#boundedAt` nodes; 0 if it is out of date. */
  #highestCost = Infinity;
  #boundedAt = 0;

  constructor(nodes: Iterable<string | Node> = [], options: RingOptions = {}) {
    super(options, ["virtualNodes", "arcs"]);
    const virtualNodes = checkedInteger("virtualNodes", options.virtualNodes ?? 4096, 1, 65_536);
    this.cells = checkedInteger("arcs", options.arcs ?? 524_288, 256, 16_777_216);
    if (!Number.isInteger(Math.log2(this.cells)))
      throw new InvalidOptionError(`arcs must be a power of two, not ${this.cells}.`);
    this.#shift = Math.clz32(this.cells - 1);
    this.#points = new VirtualNodes(this.roster, virtualNodes);
    this.#lookupsUntilTable = this.cells / 4;
    for (const node of checkedNodes(nodes)) this.add(node);
  }

  owner(key: Key): string {
    return this.roster.ids[this.#ownerOf(this.keys.bits(key) >>> this.#shift)] ?? throwNoNodes();
  }

  override add(node: string | Node): void {
    const index = this.roster.append(this.roster.admit(node));
    if (this.#lookupsUntilTable === 0) this.#enter(index);
    else if (this.size > NODES_WITHOUT_TABLE_MAX) this.#buildTable();
  }

  #buildTable(): void {
    this.#lookupsUntilTable = 0;
    this.#table = new Uint8Array(this.cells);
    this.#distances = new Uint32Array(this.cells);
    for (let index = 0; index < this.size; index++) this.#enter(index);
  }

  /** Gives a node its arcs in a table that has all nodes with lower indices. */
  #enter(index: number): void {
    if (index === 256) this.#table = Uint16Array.from(this.#table);
    if (index === 0) {
      this.#table.fill(0);
      for (let arc = 0; arc < this.cells; arc++)
        this.#distances[arc] = this.#points.distance(0, this.#midpoint(arc));
      return;
    }
    if (this.roster.equalWeights) {
      claimArcs(index, this.#arcs());
      return;
    }
    const reach = this.#reach(index);
    for (let stratum = -1; stratum <= this.#points.count; stratum++)
      this.#claimAround(index, this.#points.point(index, stratum), reach);
  }

  override remove(id: string): void {
    const removed = this.roster.indexOf(id);
    const last = this.size - 1;
    this.roster.delete(removed);
    this.#boundedAt = 0;
    if (last === 0 || this.#lookupsUntilTable > 0) return;
    if (this.roster.equalWeights) {
      reassignArcs(removed, last, this.#arcs());
      return;
    }
    const table = this.#table;
    for (let arc = 0; arc < table.length; arc++) {
      const owner = table[arc]!;
      if (owner === removed) this.#reassign(arc);
      else if (owner === last) table[arc] = removed;
    }
  }

  protected indexAt(hash: number): number {
    return this.#ownerOf(hash >>> this.#shift);
  }

  #ownerOf(arc: number): number {
    return this.#lookupsUntilTable === 0 ? this.#table[arc]! : this.#ownerWithoutTable(arc);
  }

  #ownerWithoutTable(arc: number): number {
    if (--this.#lookupsUntilTable === 0) this.#buildTable();
    const at = this.#midpoint(arc);
    let owner = 0;
    let closest = this.#points.distance(0, at);
    for (let index = 1; index < this.size; index++) {
      const distance = this.#points.distance(index, at);
      if (!this.#beats(index, distance, owner, closest)) continue;
      owner = index;
      closest = distance;
    }
    return owner;
  }

  protected preference(hash: number): Iterable<number> {
    const at = this.#midpoint(hash >>> this.#shift);
    const { equalWeights, weights } = this.roster;
    const costs = new Float64Array(this.size);
    for (let index = 0; index < costs.length; index++) {
      const distance = this.#points.distance(index, at);
      costs[index] = equalWeights ? distance : costOf(distance, weights[index]!);
    }
    return cheapestFirst(costs, this.roster);
  }

  protected override describe(): string {
    return `virtualNodes=${this.#points.count},arcs=${this.cells}`;
  }

  #arcs(): Arcs {
    const { roster } = this;
    return { roster, points: this.#points.count, table: this.#table, distances: this.#distances };
  }

  #midpoint(arc: number): number {
    return ((arc + 0.5) * this.#points.count) / this.cells;
  }

  /** The greatest distance from its points, in strata, at which a node can own an arc. */
  #reach(index: number): number {
    // Costs only fall as nodes are added, so the bound stays valid. It is updated whenever the number of nodes has doubled.
    if (this.size >= 2 * this.#boundedAt) this.#boundCosts();
    // A cost is at least probability / weight, and the probability at least 5/3 of a distance up to one half.
    const reach = (this.roster.weights[index]! * this.#highestCost * 3) / 5;
    return reach < 0.5 ? reach : 1;
  }

  #boundCosts(): void {
    const { weights } = this.roster;
    this.#highestCost = 0;
    this.#boundedAt = this.size;
    for (let arc = 0; arc < this.cells; arc++) {
      const cost = costAtMost(this.#distances[arc]!, weights[this.#table[arc]!]!);
      if (cost > this.#highestCost) this.#highestCost = cost;
    }
  }

  /** Claims the arcs within reach of one of a node's points. */
  #claimAround(index: number, point: number, reach: number): void {
    const scale = this.cells / this.#points.count;
    const middle = Math.ceil(point * scale - 0.5);
    const from = Math.max(0, Math.ceil((point - reach) * scale - 0.5));
    const to = Math.min(this.cells - 1, Math.floor((point + reach) * scale - 0.5));
    for (let arc = Math.max(middle, 0); arc <= to; arc++)
      this.#claim(index, arc, (this.#midpoint(arc) - point) * HASHES);
    for (let arc = Math.min(middle, this.cells) - 1; arc >= from; arc--)
      this.#claim(index, arc, (point - this.#midpoint(arc)) * HASHES);
  }

  /** Gives an arc to a node if its cost is lower than the owner's. */
  #claim(index: number, arc: number, distance: number): void {
    if (distance >= HASHES || !this.#beats(index, distance, this.#table[arc]!, this.#distances[arc]!)) return;
    this.#table[arc] = index;
    this.#distances[arc] = distance;
  }

  #beats(a: number, distanceA: number, b: number, distanceB: number): boolean {
    const weightA = this.roster.weights[a]!;
    const weightB = this.roster.weights[b]!;
    if (weightA === weightB)
      return distanceA < distanceB || (distanceA === distanceB && this.roster.precedes(a, b));
    // These bounds nearly always decide the comparison, so the logarithm is rarely needed.
    if (costAtLeast(distanceA, weightA) > costAtMost(distanceB, weightB)) return false;
    const [costA, costB] = [costOf(distanceA, weightA), costOf(distanceB, weightB)];
    return costA < costB || (costA === costB && this.roster.precedes(a, b));
  }

  /** Finds the owner of an arc among all nodes. */
  #reassign(arc: number): void {
    const at = this.#midpoint(arc);
    this.#table[arc] = 0;
    this.#distances[arc] = this.#points.distance(0, at);
    for (let index = 1; index < this.size; index++) this.#claim(index, arc, this.#points.distance(index, at));
  }
}
