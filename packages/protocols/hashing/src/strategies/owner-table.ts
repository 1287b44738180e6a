import { HASHES } from "../hash/mix.ts";
import type { VirtualNodes } from "./virtual-nodes.ts";

/** The index of a node that has left. */
const GONE = -1;

/**
 * Remembers the owners of a ring's arcs. A block of arcs is filled at its first lookup, and a change touches no arc.
 *
 * The table holds tickets: each node that joins draws the next one. The ticket of a node that has left is void, so its
 * arcs are looked up again. Each block knows how many tickets it has seen, so later nodes claim their arcs at its next lookup.
 */
export class OwnerTable {
  readonly #points: VirtualNodes;
  /** A block has 2^shift arcs, and is at most one stratum long. */
  readonly #shift: number;
  #table: Uint8Array | Uint16Array | Uint32Array;
  /** For each block: the number of tickets at its last lookup, or 0 if it is empty. */
  readonly #seen: Int32Array;
  /** The node's index for each ticket, and the reverse. Ticket 0 is always void. */
  #indices: number[];
  #tickets: number[];
  /** While a block is filled: the distance to the best point so far, for each of its arcs. */
  readonly #distances: Uint32Array;

  constructor(points: VirtualNodes) {
    const { arcs, count, roster } = points;
    this.#points = points;
    this.#shift = Math.max(0, Math.clz32(Math.max(count, 4096) - 1) - Math.clz32(arcs - 1));
    this.#table = tableFor(roster.size, arcs);
    this.#seen = new Int32Array(arcs >> this.#shift);
    this.#distances = new Uint32Array(1 << this.#shift);
    this.#indices = [GONE, ...roster.ids.keys()];
    this.#tickets = roster.ids.map((_, index) => index + 1);
  }

  /** The index of an arc's owner. The ring must have nodes. */
  owner(arc: number): number {
    if (this.#seen[arc >> this.#shift] !== this.#indices.length) this.#update(arc >> this.#shift);
    const index = this.#indices[this.#table[arc]!]!;
    return index === GONE ? this.#reassign(arc) : index;
  }

  /** Call this after the roster has appended a node. */
  added(): void {
    const size = this.#tickets.length;
    if (this.#indices.length >= Math.min(256 ** this.#table.BYTES_PER_ELEMENT, 2 * size + 256))
      this.#renumber();
    this.#tickets.push(this.#indices.push(size) - 1);
  }

  /** Call this after the roster has deleted a node, whose index the last node gets. */
  removed(index: number): void {
    const ticket = this.#tickets[index]!;
    const moved = this.#tickets.at(-1)!;
    this.#tickets[index] = moved;
    this.#tickets.pop();
    this.#indices[moved] = index;
    this.#indices[ticket] = GONE;
  }

  #reassign(arc: number): number {
    const index = this.#points.owner(arc);
    this.#table[arc] = this.#tickets[index]!;
    return index;
  }

  /** Lets the nodes that a block has not seen claim their arcs. If they are many, it is faster to start afresh. */
  #update(block: number): void {
    const points = this.#points;
    const indices = this.#indices;
    const seen = this.#seen[block]!;
    const isFresh = seen === 0 || indices.length - seen > this.#tickets.length;
    const from = block << this.#shift;
    const to = from + this.#distances.length;
    if (isFresh) this.#table.fill(0, from, to);
    const first = (points.midpoint(from) / HASHES) | 0;
    const last = (points.midpoint(to - 1) / HASHES) | 0;
    const oldest = isFresh ? 1 : seen;
    for (let stratum = first; stratum <= last; stratum++) this.#claim(oldest, stratum, from, to, isFresh);
    this.#claim(oldest, first - 1, from, to, isFresh);
    this.#claim(oldest, last + 1, from, to, isFresh);
    this.#seen[block] = indices.length;
  }

  /** Gives the nodes from a ticket on the arcs that their points in a stratum win. Goes outward from each point. */
  #claim(oldest: number, stratum: number, from: number, to: number, isFresh: boolean): void {
    const points = this.#points;
    const { width } = points;
    const [table, indices, distances] = [this.#table, this.#indices, this.#distances];
    for (let ticket = oldest; ticket < indices.length; ticket++) {
      const index = indices[ticket]!;
      if (index === GONE) continue;
      const point = points.point(index, stratum);
      const next = Math.max(from, Math.min(to, Math.ceil(point / width - 0.5))) | 0;
      for (let step = -1; step <= 1; step += 2)
        for (let arc = step < 0 ? next - 1 : next; arc >= from && arc < to; arc += step) {
          const distance = Math.abs((arc + 0.5) * width - point);
          if (distance >= HASHES) break;
          const owner = indices[table[arc]!]!;
          if (owner !== GONE) {
            const closest = isFresh ? distances[arc - from]! : points.distance(owner, arc);
            if (owner === index ? closest < distance : points.beats(owner, closest, index, distance)) {
              arc += step * points.lead(owner, closest, index, distance);
              continue;
            }
          } else if (!isFresh) continue;
          table[arc] = ticket;
          distances[arc - from] = distance;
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
    this.#indices = [GONE, ...indices.filter((index) => index !== GONE)];
  }
}

/** The smallest table that leaves tickets for some more nodes. */
function tableFor(nodes: number, arcs: number): Uint8Array | Uint16Array | Uint32Array {
  return nodes < 240 ? new Uint8Array(arcs) : nodes < 65_000 ? new Uint16Array(arcs) : new Uint32Array(arcs);
}
