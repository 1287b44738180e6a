/**
 * A summary lets a peer send only the lattice entries and removals that a replica lacks, without any stored deltas.
 *
 * It has the replica's last dot of each writer, and a table of sums. Each stored dot adds its hash to one cell in each row, and
 * its block of consecutive dots chooses these cells. If the replica stores a dot that the peer has removed, all cells of that
 * block differ from the peer's. The peer sends its removals in such blocks.
 *
 * Layout: the number of operations, whether history is kept, the last dots in the order of the ids, the cells, checksum.
 */
import type { ReadonlyCausalContext } from "@coterie/clocks";
import { crc32 } from "../../bytes/crc32.ts";
import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { getOrCreate } from "../../collections.ts";
import { DotColumns } from "../../kernel/dot-columns.ts";
import type { Version } from "../../sequence/version.ts";
import { type Entry, visit } from "../entries/entry.ts";
import { type History, sizeOf } from "../history/history.ts";
import type { AnyLattices, OutgoingState } from "../lattices/lattices.ts";

const ROWS = [0, 1, 2];
const COLUMNS = 20;
const BLOCK = 64;
/** A longer range of removed dots is sent without a look at its blocks. */
const RANGE_MAX = 1 << 18;
/** With fewer dots, the whole state is hardly larger than a summary. */
const DOTS_MIN = 8;

class Sums {
  readonly cells = new Uint32Array(ROWS.length * COLUMNS);
  readonly #seeds = new Map<string, number>();

  /** Sums up the stored dots, up to the given one of each writer. */
  constructor(entries: readonly Entry[], last: Version) {
    for (const entry of entries) {
      const dots = entry.shape.dots!;
      const content = changesInPlace(entry) ? hashOf((writer) => dots.write(writer, entry.store)) : 0;
      for (const { id, counter } of dots.dots(entry.store)) {
        if (counter > (last.get(id) ?? 0)) continue;
        const seed = this.#seed(id);
        const hash = mix(mix(counter) + seed + content);
        for (const row of ROWS) this.cells[cellOf(seed, counter, row)]! += hash;
      }
    }
  }

  /** Whether other sums may have other dots in a range. */
  differs(others: Uint32Array, id: string, from: number, to: number): boolean {
    if (to - from > RANGE_MAX) return true;
    const seed = this.#seed(id);
    const isOther = (cell: number): boolean => this.cells[cell] !== others[cell];
    for (let at = from - (from % BLOCK); at <= to; at += BLOCK)
      if (ROWS.every((row) => isOther(cellOf(seed, at, row)))) return true;
    return false;
  }

  #seed(id: string): number {
    return getOrCreate(this.#seeds, id, () => hashOf((writer) => writer.text(id)));
  }
}

/** Whether a lattice can change without a new dot. */
function changesInPlace({ shape }: Entry): boolean {
  return shape.schema.kind === "boundedCounter";
}

function hashOf(write: (writer: Writer) => void): number {
  const writer = new Writer();
  write(writer);
  return crc32(writer.bytes(), 0, writer.length);
}

function mix(value: number): number {
  let bits = value;
  for (let round = 0; round < 3; round++) bits = Math.imul(bits ^ (bits >>> 15), 0x9e3779b1);
  return (bits ^ (bits >>> 16)) >>> 0;
}

function cellOf(seed: number, counter: number, row: number): number {
  return row * COLUMNS + (mix(seed + ROWS.length * Math.floor(counter / BLOCK) + row) % COLUMNS);
}

export function summaryOf(lattices: AnyLattices, history: History): Uint8Array | undefined {
  const { context } = lattices.top;
  if (context.isEmpty || context.size < DOTS_MIN) return undefined;
  const last = new Map([...history.version().keys()].map((id) => [id, context.vector.get(id)]));
  const writer = new Writer();
  const { cells } = new Sums(lattices.entries(), last);
  for (const value of [history.size, history.base ? 1 : 0, ...last.values(), ...cells]) writer.uint(value);
  return writer.sealed();
}

export interface Summary {
  readonly keepsHistory: boolean;
  /** The version that it belongs to. */
  readonly seen: Version;
  /** The last dots and the cells. Undefined if the summary belongs to another version, or tells only of the history. */
  readonly sums: { readonly last: Version; readonly cells: Uint32Array } | undefined;
}

/** Throws CorruptBytesError. */
export function readSummary(bytes: Uint8Array, seen: Version): Summary {
  const reader = Reader.sealed(bytes);
  const [size, keepsHistory] = [reader.uint(), reader.uint() > 0];
  if (size !== sizeOf(seen)) return { keepsHistory, seen, sums: undefined };
  const last = new Map([...seen.keys()].sort().map((id) => [id, reader.uint()]));
  const cells = new Uint32Array(ROWS.length * COLUMNS).map(() => reader.uint());
  reader.finish();
  return { keepsHistory, seen, sums: { last, cells } };
}

/** A causal context has no room for more ranges of one writer. */
const RANGES_MAX = 16_000;

/**
 * The part of the state that a replica lacks which has the dots up to `known`: the later dots, and all removals. A summary knows
 * the last dots better, and leaves out most removals that the replica has.
 */
export function stateSince(lattices: AnyLattices, known: Version, summary?: Summary): OutgoingState {
  const { top } = lattices;
  if (top.context.cloud.size > 0) return lattices.state();
  const { last = known, cells } = summary?.sums ?? {};
  const sums = cells && new Sums(lattices.entries(), last);
  const differs = (id: string, from: number, to: number): boolean =>
    sums?.differs(cells!, id, from, to) ?? true;
  const context = {
    has: (id: string, counter: number) => counter <= (last.get(id) ?? 0),
  } as ReadonlyCausalContext;
  const [stored, resent] = [new DotColumns(), new DotColumns()];
  const stores: [Entry, unknown][] = [];
  visit(top, (entry) => {
    const { store } = entry;
    if (store === undefined) return;
    const dots = entry.shape.dots!;
    const own = dots.dots(store);
    const isResent =
      changesInPlace(entry) && [...own].some(({ id, counter }) => differs(id, counter, counter));
    (isResent ? resent : stored).add(own);
    const news = isResent ? store : dots.unknownTo(store, context);
    if (!dots.isBottom(news)) stores.push([entry, news]);
  });
  // The order of a record's keys in memory depends on which of them were unpacked first.
  stores.sort(([a], [b]) => (a.key < b.key ? -1 : 1));
  const events = new Map<string, number[]>();
  const crowded = new Set<string>();
  for (const id of top.context.vector.ids) {
    const mine = top.context.vector.get(id);
    const both = Math.min(mine, last.get(id) ?? 0);
    const gaps = both > 0 ? stored.gapsIn(id, [1, both]) : [];
    const isMissed = (from: number, to: number): boolean =>
      differs(id, from, to) || resent.hasWithin(id, from, to);
    const ranges = sums
      ? gaps.filter((_, at) => isMissed(gaps[at - (at % 2)]!, gaps[at - (at % 2) + 1]!))
      : gaps;
    if (ranges.length > 2 * RANGES_MAX) crowded.add(id);
    if (both < mine) ranges.push(both + 1, mine);
    if (ranges.length > 0) events.set(id, ranges);
  }
  if (crowded.size === 0) return { events, stores };
  return stateSince(lattices, new Map([...last].filter(([id]) => !crowded.has(id))));
}
