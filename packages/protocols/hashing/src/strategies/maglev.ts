import { CapacityError, InvalidOptionError } from "../errors.ts";
import type { HashOptions, Key } from "../hash/key.ts";
import { scale } from "../hash/mix.ts";
import type { Node } from "../node.ts";
import { checkedInteger } from "../options.ts";
import type { CellPlacement } from "../placement.ts";
import { checkedNodes, type Roster } from "../roster.ts";
import { drawDistinct, spreadOverZones } from "./preference.ts";
import { Strategy, throwNoNodes } from "./strategy.ts";

/** The paper's two table sizes. Use a table with at least 100 entries for each node. */
export const MAGLEV_SMALL = 65_537;
export const MAGLEV_LARGE = 655_373;

/** Processes that share a placement must use the same options. */
export interface MaglevOptions extends HashOptions {
  /** Entries in the table: a prime from 3 to 1,048,573. Default `MAGLEV_SMALL`. */
  readonly table?: number | undefined;
}

/**
 * Maglev hashing (Eisenbud et al., NSDI 2016, section 3.4): every node has its own permutation of the table's entries,
 * and nodes take turns to claim their next free entry. It has the most even shares, but a change of nodes moves a few
 * more keys than necessary (about half a percent of all keys at 100 nodes).
 *
 * A node with half the greatest weight takes every second turn. The first lookup after a change rebuilds the table in
 * O(table * ln table), which takes some milliseconds for the small table.
 *
 * `owner` O(1). `owners` walks the table from the key's entry: O(count) expected, O(table) at worst.
 */
export class Maglev extends Strategy implements CellPlacement {
  readonly strategy = "maglev";
  readonly cells: number;
  #table: Uint16Array | undefined;

  constructor(nodes: Iterable<string | Node> = [], options: MaglevOptions = {}) {
    super(options, ["table"]);
    this.cells = checkedInteger("table", options.table ?? MAGLEV_SMALL, 3, 1_048_573);
    if (!isPrime(this.cells))
      throw new InvalidOptionError(`table must be a prime number, not ${this.cells}.`);
    for (const node of checkedNodes(nodes)) this.add(node);
  }

  owner(key: Key): string {
    const table = this.#table ?? this.#populate();
    return this.roster.ids[table[scale(this.keys.bits(key), this.cells)]!] ?? throwNoNodes();
  }

  override add(node: string | Node): void {
    const admitted = this.roster.admit(node);
    if (this.size >= this.cells)
      throw new CapacityError(
        `The Maglev table has one entry for each of the ${this.cells} nodes: choose a larger table.`,
      );
    this.roster.append(admitted);
    this.#table = undefined;
  }

  override remove(id: string): void {
    super.remove(id);
    this.#table = undefined;
  }

  protected indexAt(hash: number): number {
    return (this.#table ?? this.#populate())[scale(hash, this.cells)]!;
  }

  protected choose(hash: number, count: number): number[] {
    const table = this.#table ?? this.#populate();
    const start = scale(hash, this.cells);
    // A node with a low weight may have no entry.
    const preference = drawDistinct(this.roster, (step) => table[(start + step) % this.cells]!, this.cells);
    return spreadOverZones(preference, count, this.roster);
  }

  protected override describe(): string {
    return `table=${this.cells}`;
  }

  #populate(): Uint16Array {
    this.#table = this.size === 0 ? new Uint16Array(this.cells) : populate(this.roster, this.cells);
    return this.#table;
  }
}

/** The paper's pseudocode 1, with weights. */
function populate(roster: Roster, entries: number): Uint16Array {
  const order = roster.sorted();
  const heaviest = Math.max(...order.map((index) => roster.weights[index]!));
  const cursor = Uint32Array.from(order, (index) => (roster.first[index]! >>> 0) % entries);
  const skip = Uint32Array.from(order, (index) => ((roster.second[index]! >>> 0) % (entries - 1)) + 1);
  const turns = Float64Array.from(order, (index) => roster.weights[index]! / heaviest);
  const credit = new Float64Array(order.length);
  const table = new Uint16Array(entries);
  const taken = new Uint8Array(entries);
  for (let filled = 0; ;) {
    for (let i = 0; i < order.length; i++) {
      credit[i] = credit[i]! + turns[i]!;
      if (credit[i]! < 1) continue;
      credit[i] = credit[i]! - 1;
      let entry = cursor[i]!;
      while (taken[entry] === 1) {
        entry += skip[i]!;
        if (entry >= entries) entry -= entries;
      }
      taken[entry] = 1;
      table[entry] = order[i]!;
      cursor[i] = entry;
      filled += 1;
      if (filled === entries) return table;
    }
  }
}

function isPrime(value: number): boolean {
  for (let divisor = 2; divisor * divisor <= value; divisor++) if (value % divisor === 0) return false;
  return value >= 2;
}
