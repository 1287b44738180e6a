import type { Dot, ReadonlyCausalContext } from "@coterie/clocks";
import type { Reader } from "../bytes/reader.ts";
import type { Writer } from "../bytes/writer.ts";
import { firstIndex } from "../collections.ts";
import { CorruptBytesError } from "../errors.ts";
import type { DotStore } from "./dot-store.ts";

/** The order of dots in stores and encodings. */
export function compareDots(a: Dot, b: Dot): number {
  return a.id === b.id ? a.counter - b.counter : a.id < b.id ? -1 : 1;
}

export function writeDot(writer: Writer, { id, counter }: Dot): void {
  writer.dot(id, counter);
}

export function readDot(reader: Reader): Dot {
  return { id: reader.dotId(), counter: reader.dotCounter() };
}

export function areIn(dots: Iterable<Dot>, context: ReadonlyCausalContext): boolean {
  for (const { id, counter } of dots) if (!context.has(id, counter)) return false;
  return true;
}

/** Reads `count` entries. Throws CorruptBytesError unless they are sorted. */
export function readSorted<Entry>(
  count: number,
  read: () => Entry,
  compare: (a: Entry, b: Entry) => number,
): Entry[] {
  const entries: Entry[] = [];
  for (let left = count; left > 0; left--) {
    const entry = read();
    if (entries.length > 0 && compare(entries[entries.length - 1]!, entry) >= 0)
      throw new CorruptBytesError("dots are not sorted");
    entries.push(entry);
  }
  return entries;
}

/**
 * The common functions of all stores with a few sorted dots. The arrays are immutable. `readEntry` and `writeEntry` encode a
 * dot and, if it has one, its value.
 */
export function sortedDots<Entry extends Dot>(
  readEntry: (reader: Reader) => Entry,
  writeEntry: (writer: Writer, entry: Entry) => void,
): Omit<DotStore<readonly Entry[]>, "join" | "joinFew"> {
  return {
    bottom: () => [],
    isBottom: (store) => store.length === 0,
    size: (store) => store.length,
    unknownTo(store, context) {
      // Fast path: nearly all stores have one dot.
      if (store.length === 1) return isNew(store, context) ? store : none;
      return store.filter(({ id, counter }) => !context.has(id, counter));
    },
    equals: (a, b) => a.length === b.length && a.every((dot, at) => compareDots(dot, b[at]!) === 0),
    dots: (store) => store,
    isIn: areIn,
    write(writer, store) {
      writer.uint(store.length);
      for (const entry of store) writeEntry(writer, entry);
    },
    read(reader) {
      const size = reader.count();
      // An array that grows from empty would allocate room for sixteen dots, but most stores have only one.
      return size === 1 ? [readEntry(reader)] : readSorted(size, () => readEntry(reader), compareDots);
    },
  };
}

const none: readonly never[] = [];

/** Joins two stores of sorted dots, with or without values. An event has only one value, so equal dots need no join. */
export function joinDots<Entry extends Dot>(
  store: readonly Entry[],
  context: ReadonlyCausalContext,
  other: readonly Entry[],
  otherContext: ReadonlyCausalContext,
): readonly Entry[] {
  // Fast paths: when two large states are joined, nearly all entries are equal single dots, or are new on one side.
  if (store.length === 1 && other.length === 1 && isSame(store[0]!, other[0]!)) return store;
  if (store.length === 0 && isNew(other, context)) return other;
  if (other.length === 0 && isNew(store, otherContext)) return store;
  const kept = store.filter((dot) => hasDot(other, dot) || !otherContext.has(dot.id, dot.counter));
  const fresh = other.filter(({ id, counter }) => !context.has(id, counter));
  if (fresh.length === 0) return kept.length === store.length ? store : kept;
  return [...kept, ...fresh].sort(compareDots);
}

/** Joins a delta that has the given events. Dots that are in `events` but not in `other` were removed. */
export function joinFew<Entry extends Dot>(
  store: readonly Entry[],
  context: ReadonlyCausalContext,
  other: readonly Entry[],
  events: readonly Dot[],
): readonly Entry[] {
  const fresh = other.filter(({ id, counter }) => !context.has(id, counter));
  if (store.length > SCAN_MAX) {
    const joined = store.slice();
    for (const event of events) {
      const at = placeOf(joined, event);
      if (at < joined.length && isSame(joined[at]!, event) && !includes(other, event)) joined.splice(at, 1);
    }
    for (const dot of fresh) joined.splice(placeOf(joined, dot), 0, dot);
    return joined;
  }
  const kept = store.filter((dot) => !includes(events, dot) || includes(other, dot));
  return kept.length === 0 ? fresh : [...kept, ...fresh].sort(compareDots);
}

/** Larger stores are searched instead of scanned. A counter has a dot for each replica that ever added to it. */
const SCAN_MAX = 32;

/** The index of a dot in a sorted store, or the index at which it belongs. */
export function placeOf(store: readonly Dot[], dot: Dot): number {
  return firstIndex(0, store.length, (at) => compareDots(store[at]!, dot) >= 0);
}

/** Like `includes`, for a sorted store. */
function hasDot(store: readonly Dot[], wanted: Dot): boolean {
  if (store.length <= SCAN_MAX) return includes(store, wanted);
  const found = store[placeOf(store, wanted)];
  return found !== undefined && isSame(found, wanted);
}

export function includes(dots: readonly Dot[], wanted: Dot): boolean {
  return dots.some((dot) => isSame(dot, wanted));
}

function isSame(a: Dot, b: Dot): boolean {
  return a.counter === b.counter && a.id === b.id;
}

/** Whether `context` contains none of the dots. */
function isNew(dots: readonly Dot[], context: ReadonlyCausalContext): boolean {
  for (const { id, counter } of dots) if (context.has(id, counter)) return false;
  return true;
}
