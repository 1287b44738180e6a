import { InvalidOptionError } from "../errors.ts";
import type { HashOptions, Key } from "../hash/key.ts";
import type { Node } from "../node.ts";
import { checkedInteger } from "../options.ts";
import type { CellPlacement } from "../placement.ts";
import { checkedNodes } from "../roster.ts";
import { OwnerTable } from "./owner-table.ts";
import { Strategy, throwNoNodes } from "./strategy.ts";
import { VirtualNodes } from "./virtual-nodes.ts";

/** Processes that share a placement must use the same options. */
export interface RingOptions extends HashOptions {
  /**
   * Points on the circle for each node, 1 to 65,536, default 4,096. A node's share deviates from its fair share by about
   * 1 / sqrt(2 virtualNodes). More points make the table slower to fill.
   */
  readonly virtualNodes?: number | undefined;
  /**
   * The number of equal arcs on the circle: a power of two from 256 to 2^24, default 2^19. Each takes up to six bytes of memory
   * (five below 240 nodes). With 5,000 arcs for each node, the busiest node stays within 8 % of the mean.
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
 * The table is filled as lookups need it, and survives changes. A small ring has none until it has served many lookups.
 *
 * `owner` O(1), or O(nodes) for the first key in a part of the circle. `owners` O(nodes * count). `add` and `remove` O(1),
 * amortized.
 */
export class HashRing extends Strategy implements CellPlacement {
  readonly strategy = "ring";
  readonly cells: number;
  readonly #points: VirtualNodes;
  readonly #shift: number;
  #table: OwnerTable | undefined;
  #lookupsUntilTable: number;

  constructor(nodes: Iterable<string | Node> = [], options: RingOptions = {}) {
    super(options, ["virtualNodes", "arcs"]);
    const virtualNodes = checkedInteger("virtualNodes", options.virtualNodes ?? 4096, 1, 65_536);
    this.cells = checkedInteger("arcs", options.arcs ?? 524_288, 256, 16_777_216);
    if (!Number.isInteger(Math.log2(this.cells)))
      throw new InvalidOptionError(`arcs must be a power of two, not ${this.cells}.`);
    this.#shift = Math.clz32(this.cells - 1);
    this.#points = new VirtualNodes(this.roster, virtualNodes, this.cells);
    this.#lookupsUntilTable = this.cells / 4;
    pointsOfRings.set(this, this.#points);
    for (const node of checkedNodes(nodes)) this.add(node);
  }

  owner(key: Key): string {
    const hash = this.keys.bits(key);
    return this.#table?.known(hash >>> this.#shift) ?? this.roster.ids[this.indexAt(hash)] ?? throwNoNodes();
  }

  override add(node: string | Node): void {
    super.add(node);
    this.#table?.added();
  }

  override remove(id: string): void {
    const index = this.roster.indexOf(id);
    this.roster.delete(index);
    this.#table?.removed(index);
    if (this.size === 0) this.#table = undefined;
  }

  protected indexAt(hash: number): number {
    const arc = hash >>> this.#shift;
    return this.#table === undefined ? this.#ownerWithoutTable(arc) : this.#table.owner(arc);
  }

  #ownerWithoutTable(arc: number): number {
    if (this.size === 0) return 0;
    if (this.size > NODES_WITHOUT_TABLE_MAX || --this.#lookupsUntilTable <= 0)
      this.#table = new OwnerTable(this.#points);
    return this.#points.owner(arc);
  }

  protected choose(hash: number, count: number): number[] {
    return count === 1 ? [this.indexAt(hash)] : this.#points.owners(hash >>> this.#shift, count);
  }

  protected override describe(): string {
    return `virtualNodes=${this.#points.count},arcs=${this.cells}`;
  }
}

const pointsOfRings: WeakMap<CellPlacement, VirtualNodes> = new WeakMap();

/** For two rings that differ in a few nodes: a 1 for each arc whose owners may differ. Otherwise undefined. */
export function changedArcs(
  before: CellPlacement,
  after: CellPlacement,
  count: number,
): Uint8Array | undefined {
  const [a, b] = [pointsOfRings.get(before), pointsOfRings.get(after)];
  if (a === undefined || b === undefined || a.count !== b.count || a.arcs !== b.arcs) return undefined;
  const [left, joined] = [a.roster.missingFrom(b.roster), b.roster.missingFrom(a.roster)];
  if (before.size === 0 || after.size === 0 || 4 * (left.length + joined.length) * a.count > a.arcs)
    return undefined;
  // Without replicas, the tables of large rings are faster than a search among their nodes.
  if (count === 1 && before.size > 32) return undefined;
  const marks = new Uint8Array(a.arcs);
  for (const index of left) a.markArcs(index, Math.min(count, before.size), marks);
  for (const index of joined) b.markArcs(index, Math.min(count, after.size), marks);
  return marks;
}
