import { InvalidNodeError } from "../errors.ts";
import type { HashOptions, Key } from "../hash/key.ts";
import { HASHES, mix } from "../hash/mix.ts";
import type { Node, PlacedNode } from "../node.ts";
import { checkedInteger } from "../options.ts";
import { checkedNodes, type Roster } from "../roster.ts";
import { drawDistinct, spreadOverZones } from "./preference.ts";
import { Strategy, throwNoNodes } from "./strategy.ts";

const POINTS_PER_NODE_MAX = 65_536;

/** Processes that share a placement must use the same options. */
export interface MultiProbeOptions extends HashOptions {
  /** Positions on the circle that a lookup probes, 1 to 256. The default, 21, gives a peak load of 1.05 of the mean. */
  readonly probes?: number | undefined;
  /** Points for a node of weight 1, default 1. Use more if weights are not whole numbers. */
  readonly virtualNodes?: number | undefined;
}

/**
 * Multi-probe consistent hashing (Appleton and O'Reilly, 2015): each node has one point on the circle and each key has
 * several probes. The key belongs to the point at the shortest distance clockwise from one of its probes. A peak load of
 * 1 + epsilon takes 1 + 1 / epsilon probes, instead of many points for each node.
 *
 * `owner` O(probes). `owners` O(probes + points visited). The next lookup after `add` or `remove` sorts all points.
 */
export class MultiProbe extends Strategy {
  readonly strategy = "multi-probe";
  readonly #probes: number;
  readonly #virtualNodes: number;
  #circle: Circle | undefined;

  constructor(nodes: Iterable<string | Node> = [], options: MultiProbeOptions = {}) {
    super(options, ["probes", "virtualNodes"]);
    this.#probes = checkedInteger("probes", options.probes ?? 21, 1, 256);
    this.#virtualNodes = checkedInteger("virtualNodes", options.virtualNodes ?? 1, 1, 1024);
    for (const node of checkedNodes(nodes)) this.add(node);
  }

  owner(key: Key): string {
    return this.roster.ids[this.indexAt(this.keys.bits(key))] ?? throwNoNodes();
  }

  override add(node: string | Node): void {
    const admitted = this.roster.admit(node);
    if (this.#pointsOf(admitted.weight) > POINTS_PER_NODE_MAX)
      throw new InvalidNodeError(
        `Node "${admitted.id}" would have more than ${POINTS_PER_NODE_MAX} points: lower its weight or virtualNodes.`,
      );
    this.roster.append(admitted);
    this.#circle = undefined;
  }

  override remove(id: string): void {
    super.remove(id);
    this.#circle = undefined;
  }

  protected indexAt(hash: number): number {
    if (this.size === 0) return 0;
    const circle = this.#currentCircle();
    return circle.owners[this.#nearestPoint(circle, hash)]!;
  }

  protected choose(hash: number, count: number): number[] {
    const circle = this.#currentCircle();
    const { owners } = circle;
    const start = this.#nearestPoint(circle, hash);
    const preference = drawDistinct(
      this.roster,
      (step) => owners[(start + step) % owners.length]!,
      owners.length,
    );
    return spreadOverZones(preference, count, this.roster);
  }

  protected override describe(): string {
    return `probes=${this.#probes},virtualNodes=${this.#virtualNodes}`;
  }

  #pointsOf(weight: number): number {
    return Math.max(1, Math.round(weight * this.#virtualNodes));
  }

  #currentCircle(): Circle {
    this.#circle ??= buildCircle(this.roster, (node) => this.#pointsOf(node.weight));
    return this.#circle;
  }

  /** The point at the shortest distance clockwise from any of the key's probes. The first probe wins a tie. */
  #nearestPoint(circle: Circle, hash: number): number {
    const { positions, index, shift } = circle;
    let best = 0;
    let bestDistance = HASHES;
    for (let i = 0; i < this.#probes; i++) {
      // The paper adds multiples of a second hash. Such equidistant probes balance worse than random probes.
      const probe = mix(hash + Math.imul(i, 0x9e3779b9)) >>> 0;
      let point = index[probe >>> shift]!;
      while (point < positions.length && positions[point]! < probe) point++;
      if (point === positions.length) point = 0;
      const distance = (positions[point]! - probe) >>> 0;
      if (distance < bestDistance) {
        best = point;
        bestDistance = distance;
      }
    }
    return best;
  }
}

/** The points of all nodes by position, and by node id where positions are equal. */
interface Circle {
  readonly positions: Uint32Array;
  /** The node of each point. */
  readonly owners: Uint16Array;
  /** For each value of `position >>> shift`: the first point at or after it. */
  readonly index: Uint32Array;
  readonly shift: number;
}

function buildCircle(roster: Roster, pointsOf: (node: PlacedNode) => number): Circle {
  // One double holds a point's position and its node's rank, so that a numeric sort orders by both.
  const order = roster.sorted();
  const points: number[] = [];
  for (const [rank, index] of order.entries()) {
    for (let j = pointsOf(roster.node(index)); j > 0; j--) {
      const position = mix(roster.first[index]! + Math.imul(j, roster.second[index]!)) >>> 0;
      points.push(position * 65_536 + rank);
    }
  }
  const sorted = Float64Array.from(points).sort();
  const positions = Uint32Array.from(sorted, (point) => Math.floor(point / 65_536));
  const owners = Uint16Array.from(sorted, (point) => order[point % 65_536]!);
  const bits = Math.max(1, 32 - Math.clz32(positions.length));
  const index = new Uint32Array(2 ** bits);
  for (let slot = 0, point = 0; slot < index.length; slot++) {
    while (point < positions.length && positions[point]! < slot * 2 ** (32 - bits)) point++;
    index[slot] = point;
  }
  return { positions, owners, index, shift: 32 - bits };
}
