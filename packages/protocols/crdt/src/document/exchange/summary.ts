/**
 * A summary lets a peer send only the lattice entries and removals that a replica lacks, without any stored deltas.
 *
 * It has the replica's last dot of each writer, and a table of sums. Each stored dot adds its hash to one cell in each row, and
 * its block of consecutive dots chooses these cells. If the replica stores a dot that the peer has removed, all cells of that
 * block differ from the peer's. The peer sends its removals in such blocks.
 *
 * Layout: the number of operations, whether history is kept, the last dots in the order of the ids, the cells, checksum.
 */
import { causalContext, TooLargeError } from "@coterie/clocks";
import { crc32 } from "../../bytes/crc32.ts";
import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { getOrCreate } from "../../collections.ts";
import { DotColumns } from "../../kernel/dot-columns.ts";
import type { Version } from "../../sequence/version.ts";
import type { Entry } from "../entries/entry.ts";
import { type History, sizeOf } from "../history/history.ts";
import { type AnyLattices, type LatticeState, stateOf } from "../lattices/lattices.ts";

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

/**
 * The part of the state that the replica with this version and summary lacks. Undefined if the summary belongs to another
 * version, if there are too many removals, or if the replica keeps history and can get the deltas.
 */
export function stateSince(
  lattices: AnyLattices,
  seen: Version,
  summary: Uint8Array,
  hasDeltas: boolean,
): LatticeState | undefined {
  const reader = Reader.sealed(summary);
  if (reader.uint() !== sizeOf(seen) || (reader.uint() > 0 && hasDeltas)) return undefined;
  const last = new Map([...seen.keys()].sort().map((id) => [id, reader.uint()]));
  const entries = lattices.entries();
  const sums = new Sums(entries, last);
  const theirs = sums.cells.map(() => reader.uint());
  reader.finish();
  const { context } = lattices.top;
  if (context.cloud.size > 0) return undefined;
  const [known, sent]: [Record<string, number[]>, Record<string, number[]>] = [
    Object.create(null),
    Object.create(null),
  ];
  const send = (id: string, from: number, to: number): void => {
    sent[id] ??= [];
    sent[id].push(from, to);
  };
  const stored = new DotColumns();
  for (const { shape, store } of entries) stored.add(shape.dots!.dots(store));
  for (const id of context.vector.ids) {
    const mine = context.vector.get(id);
    const both = Math.min(mine, last.get(id) ?? 0);
    if (both > 0) known[id] = [1, both];
    if (both < mine) send(id, both + 1, mine);
    const gaps = stored.gapsIn(id, known[id] ?? []);
    for (let at = 0; at < gaps.length; at += 2)
      if (sums.differs(theirs, id, gaps[at]!, gaps[at + 1]!)) send(id, gaps[at]!, gaps[at + 1]!);
  }
  const shared = causalContext(known);
  const stores = new Map<Entry, unknown>();
  for (const entry of entries) {
    const dots = entry.shape.dots!;
    const own = changesInPlace(entry) ? [...dots.dots(entry.store)] : [];
    const isChanged = own.some(({ id, counter }) => sums.differs(theirs, id, counter, counter));
    if (isChanged) for (const { id, counter } of own) send(id, counter, counter);
    const store = isChanged ? entry.store : dots.unknownTo(entry.store, shared);
    if (!dots.isBottom(store)) stores.set(entry, store);
  }
  try {
    return stateOf(causalContext(sent), [...stores.keys()], stores);
  } catch (error) {
    if (error instanceof TooLargeError) return undefined;
    throw error;
  }
}
