import { HASHES } from "../hash/mix.ts";
import { reachOf, type VirtualNodes } from "./virtual-nodes.ts";

/** The index of a node that has left. */
const GONE = -1;
/** In place of a number of searches: the block was filled whole. */
const FILLED = 255;

/**
 * Remembers the owners of a ring's arcs. It searches for single arcs until that has cost about as much as filling their
 * whole block. A change touches no arc.
 *
 * The table holds tickets: each node that joins draws the next one. The ticket of a node that has left is void, so its
 * arcs are looked up again. Each block knows how many tickets it has seen, so later nodes claim their arcs at its next lookup.
 */
export class OwnerTable {
  readonly #points: VirtualNodes;
  /** A block has 2^shift arcs, and is at most one stratum long. */
  readonly #shift: number;
  #table: Uint8Array | Uint16Array | Uint32Array;
  /** For each block: the number of tickets at its last lookup, and the number of its searches. */
  readonly #seen: Int32Array;
  readonly #searches: Uint8Array;
  /** The id for each valid ticket. */
  #ids: (string | undefined)[];
  /** The node's index for each ticket, and the reverse. Ticket 0 is always void. */
  #indices: number[];
  #tickets: number[];
  /** For each arc of a filled block: the distance to its owner's closest point. */
  readonly #distances: Uint32Array;

  constructor(points: VirtualNodes) {
    const { arcs, count, roster } = points;
    this.#points = points;
    this.#shift = Math.max(0, Math.clz32(Math.max(count, 4096) - 1) - Math.clz32(arcs - 1));
    this.#table = tableFor(roster.size, arcs);
    this.#seen = new Int32Array(arcs >> this.#shift);
    this.#searches = new Uint8Array(this.#seen.length);
    this.#ids = [undefined, ...roster.ids];
    this.#distances = new Uint32Array(arcs);
    this.#indices = [GONE, ...roster.ids.keys()];
    this.#tickets = roster.ids.map((_, index) => index + 1);
  }

  /** The id of an arc's owner, if the table has it. */
  known(arc: number): string | undefined {
    const ids = this.#ids;
    return this.#seen[arc >> this.#shift] === ids.length ? ids[this.#table[arc]!] : undefined;
  }

  /** The index of an arc's owner. The ring must have nodes. */
  owner(arc: number): number {
    const block = arc >> this.#shift;
    if (this.#seen[block] !== this.#ids.length) this.#update(block);
    if (this.#indices[this.#table[arc]!] === GONE) this.#search(arc, block);
    return this.#indices[this.#table[arc]!]!;
  }

  /** Call this after the roster has appended a node. */
  added(): void {
    const size = this.#tickets.length;
    if (this.#indices.length >= Math.min(256 ** this.#table.BYTES_PER_ELEMENT, 2 * size + 256))
      this.#renumber();
    this.#tickets.push(this.#indices.push(size) - 1);
    this.#ids.push(this.#points.roster.ids[size]);
  }

  /** Call this after the roster has deleted a node, whose index the last node gets. */
  removed(index: number): void {
    const ticket = this.#tickets[index]!;
    const moved = this.#tickets.at(-1)!;
    this.#tickets[index] = moved;
    this.#tickets.pop();
    this.#indices[moved] = index;
    this.#indices[ticket] = GONE;
    this.#ids[ticket] = undefined;
  }

  #search(arc: number, block: number): void {
    const searchesMax = Math.min(24, 8192 / this.#tickets.length);
    const isFilled = this.#searches[block] === FILLED;
    if (!isFilled && ++this.#searches[block]! > searchesMax) {
      this.#fill(block, 1);
      return;
    }
    const index = this.#points.owner(arc);
    this.#table[arc] = this.#tickets[index]!;
    if (isFilled) this.#distances[arc] = this.#points.distance(index, arc);
  }

  /** Lets the nodes that a filled block has not seen claim their arcs. If they are many, it is faster to start afresh. */
  #update(block: number): void {
    const seen = this.#seen[block]!;
    if (this.#searches[block] === FILLED)
      this.#fill(block, this.#ids.length - seen > this.#tickets.length ? 1 : seen);
    else if (seen > 0) this.#table.fill(0, block << this.#shift, (block + 1) << this.#shift);
    this.#seen[block] = this.#ids.length;
  }

  /** Lets the nodes from a ticket on claim the arcs of a block. */
  #fill(block: number, oldest: number): void {
    const points = this.#points;
    const from = block << this.#shift;
    const to = (block + 1) << this.#shift;
    if (oldest === 1) this.#table.fill(0, from, to);
    const first = (points.midpoint(from) / HASHES) | 0;
    const last = (points.midpoint(to - 1) / HASHES) | 0;
    for (let stratum = first; stratum <= last; stratum++) this.#claim(oldest, stratum, from, to, HASHES);
    const reach = oldest === 1 && first === last ? this.#reach(from) : HASHES;
    if (reach >= points.midpoint(from) - first * HASHES) this.#claim(oldest, first - 1, from, to, reach);
    if (reach >= (last + 1) * HASHES - points.midpoint(to - 1))
      this.#claim(oldest, last + 1, from, to, reach);
    this.#searches[block] = FILLED;
  }

  /** How far from the outermost arcs of the block that is being filled a point can be, and still win an arc. */
  #reach(from: number): number {
    const { width, roster } = this.#points;
    const { weights, highestWeight } = roster;
    const length = 1 << this.#shift;
    let reach = 0;
    for (let at = 0; at < length; at++) {
      const weight = weights[this.#indices[this.#table[from + at]!]!]!;
      const beyond =
        reachOf(this.#distances[from + at]!, weight, highestWeight) - Math.min(at, length - 1 - at) * width;
      if (beyond > reach) reach = beyond;
    }
    return reach;
  }

  /** Gives the nodes from a ticket on the arcs that their points in a stratum win. Goes outward from each point. */
  #claim(oldest: number, stratum: number, from: number, to: number, reach: number): void {
    const isFresh = oldest === 1;
    const points = this.#points;
    const { width } = points;
    const table = this.#table;
    const indices = this.#indices;
    const distances = this.#distances;
    for (let ticket = oldest; ticket < indices.length; ticket++) {
      const index = indices[ticket]!;
      if (index === GONE) continue;
      const point = points.point(index, stratum);
      if (point < (from + 0.5) * width - reach || point > (to - 0.5) * width + reach) continue;
      const next = Math.max(from, Math.min(to, Math.ceil(point / width - 0.5))) | 0;
      for (let step = -1; step <= 1; step += 2)
        for (let arc = step < 0 ? next - 1 : next; arc >= from && arc < to; arc += step) {
          const distance = Math.abs((arc + 0.5) * width - point);
          if (distance >= HASHES) break;
          const owner = indices[table[arc]!]!;
          if (owner !== GONE) {
            const closest = distances[arc]!;
            if (owner === index ? closest < distance : points.beats(owner, closest, index, distance)) {
              arc += step * points.lead(owner, closest, index, distance);
              continue;
            }
          } else if (!isFresh) continue;
          table[arc] = ticket;
          distances[arc] = distance;
        }
    }
  }

  /** Drops the void tickets, and makes room for more. Keeps the order of the others. */
  #renumber(): void {
    const [old, indices] = [this.#table, this.#indices];
    /** For each ticket: how many valid ones precede it, plus one. */
    const next = [0, 1];
    for (let ticket = 1; ticket < indices.length; ticket++)
      next.push(next[ticket]! + Number(indices[ticket] !== GONE));
    const renamed = indices.map((index, ticket) => (index === GONE ? 0 : next[ticket]!));
    const table = tableFor(this.#tickets.length, old.length);
    for (let arc = 0; arc < table.length; arc++) table[arc] = renamed[old[arc]!]!;
    this.#table = table;
    this.#seen.set(this.#seen.map((seen) => next[seen]!));
    this.#tickets = this.#tickets.map((ticket) => renamed[ticket]!);
    this.#ids = [undefined, ...this.#ids.filter((id) => id !== undefined)];
    this.#indices = [GONE, ...indices.filter((index) => index !== GONE)];
  }
}

/** The smallest table that leaves tickets for some more nodes. */
function tableFor(nodes: number, arcs: number): Uint8Array | Uint16Array | Uint32Array {
  return nodes < 240 ? new Uint8Array(arcs) : nodes < 65_000 ? new Uint16Array(arcs) : new Uint32Array(arcs);
}
