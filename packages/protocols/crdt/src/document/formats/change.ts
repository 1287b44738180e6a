/**
 * A change of lattices within an update or a history.
 *
 * Layout: 4 times the number of deltas plus CHANGE. Each delta is a path, a store, and its events: 4 times their number plus one of
 * the kinds below, and the dots.
 *
 * The removal of a key that is one to three levels above the last text or list needs no path. It is REMOVAL plus 4 times the number
 * of levels plus 16 times the number of its dots, and these dots.
 */
import type { Dot } from "@coterie/clocks";
import type { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError, InvalidUpdateError } from "../../errors.ts";
import { Delta, eventsOf } from "../../kernel/causal.ts";
import { DotColumns } from "../../kernel/dot-columns.ts";
import type { Causal } from "../../kernel/dot-store.ts";
import { compareDots, readDot, writeDot } from "../../kernel/dots.ts";
import { type Entry, isBefore, isSamePlace } from "../entries/entry.ts";
import { Change } from "../lattices/change.ts";
import { contextOf } from "../lattices/lattices.ts";
import { Sweep } from "../lattices/sweep.ts";
import { type PathReader, PathWriter } from "./relative-paths.ts";
import { CHANGE, REMOVAL } from "./update.ts";

/** The events are the dots of the store and the listed ones. */
const MORE = 0;
/** The same as MORE, for the bounds of a sweep. */
const SWEEP = 1;
const SWEEP_OF_KEY = 2;
const KINDS = 4;
const LEVELS = 4;
const EVENTS_UNCHECKED = 64;

/** Approximate memory overhead for each part that a change affects. */
const KEPT_BYTES = 32;

export function writeChange(writer: Writer, places: PathWriter, change: Change, last?: Entry): void {
  const { deltas } = change;
  const from = writer.length;
  const levels = last && deltas.length === 1 && change.removesKey ? levelsUp(last, deltas[0]![0].above!) : 0;
  if (levels > 0) {
    const bounds = [...eventsOf(deltas[0]![1])];
    writer.uint(KINDS * (LEVELS * bounds.length + levels) + REMOVAL);
    for (const bound of bounds) writeDot(writer, bound);
  } else {
    writer.uint(KINDS * deltas.length + CHANGE);
    for (const [entry, delta] of deltas) {
      places.write(entry);
      writeDelta(writer, entry, delta);
    }
  }
  change.size ??= writer.length - from + KEPT_BYTES * deltas.length;
}

/** The distance from a part up to a key; 0 if REMOVAL cannot tell it. */
function levelsUp(part: Entry, key: Entry): number {
  const levels = part.depth - key.depth;
  let at = part;
  for (let left = levels; left > 0; left--) at = at.above!;
  return levels > 0 && levels < LEVELS && isSamePlace(at, key) ? levels : 0;
}

function writeDelta(writer: Writer, { shape }: Entry, delta: Causal<unknown>): void {
  const dots = shape.dots!;
  dots.write(writer, delta.store);
  const all = eventsOf(delta);
  const isSweep = delta instanceof Sweep;
  // A first write has no events besides those of its store.
  if (all === delta.store && !isSweep) {
    writer.uint(MORE);
    return;
  }
  let events = Array.isArray(all) ? (all as readonly Dot[]) : [...all];
  let written = 0;
  for (const { id, counter } of dots.dots(delta.store))
    written += events[written]?.counter === counter && events[written]!.id === id ? 1 : Number.NaN;
  // The bytes must not depend on the order in which a set has got its elements.
  if (Number.isNaN(written)) {
    const stored = new DotColumns(dots.dots(delta.store));
    [events, written] = [events.filter((event) => !stored.hasAny([event])), 0];
  }
  const kind = isSweep ? (delta.isOfKey ? SWEEP_OF_KEY : SWEEP) : MORE;
  writer.uint(KINDS * (events.length - written) + kind);
  for (; written < events.length; written++) writeDot(writer, events[written]!);
}

/** The same change with its deltas and events in an order that all replicas share. */
export function inOrder({ deltas }: Change): Change {
  const sorted = deltas.toSorted((a, b) => (isBefore(a[0], b[0]) ? -1 : 1));
  return new Change(
    sorted.map(([entry, delta]) => {
      const events = [...eventsOf(delta)].sort(compareDots);
      const { store } = delta;
      return [
        entry,
        delta instanceof Sweep ? new Sweep(store, events, delta.isOfKey) : new Delta(store, events),
      ];
    }),
  );
}

/** A change by itself, to measure or compare it. Equal changes have equal bytes. */
export function bytesOf(change: Change): Uint8Array {
  const writer = new Writer();
  writeChange(writer, new PathWriter(writer, change.deltas[0]![0].top), inOrder(change));
  return writer.bytes();
}

/** `last` is undefined if the update waits for the operation that names that part. Its changes are then never used. */
export function readChange(
  reader: Reader,
  places: PathReader,
  head: number,
  last?: Entry,
  isResult = false,
): Change {
  const from = reader.at;
  const count = Math.floor(head / KINDS);
  const deltas: [Entry, Causal<unknown>][] = [];
  if (head % KINDS === REMOVAL) {
    const bounds = readDots(reader, Math.floor(count / LEVELS), []);
    let key = last;
    for (let left = count % LEVELS; left > 0; left--) key = key?.above;
    if (key?.isKey) deltas.push([key.mark, new Sweep([], bounds, true)]);
  } else if (head % KINDS !== CHANGE || count === 0)
    throw new InvalidUpdateError("a change of lattices is empty");
  else
    for (let left = count; left > 0; left--) {
      const entry = places.read();
      deltas.push([entry, readDelta(reader, entry, places.dotsOf(entry).read(reader), isResult)]);
    }
  return new Change(deltas, reader.at - from + KEPT_BYTES * deltas.length, isResult);
}

function readDelta(reader: Reader, entry: Entry, store: unknown, isResult: boolean): Causal<unknown> {
  const dots = entry.shape.dots!;
  const head = reader.uint();
  const kind = head % KINDS;
  const events = readDots(reader, (head - kind) / KINDS, [...dots.dots(store)]);
  const delta = kind === MORE ? new Delta(store, events) : new Sweep(store, events, kind === SWEEP_OF_KEY);
  // Events with too many gaps would fail in the commit.
  if (kind === MORE && events.length > EVENTS_UNCHECKED) contextOf(delta);
  const isValid =
    kind === SWEEP
      ? isResult && dots.joinFew !== undefined
      : kind === MORE || (kind === SWEEP_OF_KEY && entry.name === 0 && dots.isBottom(store));
  if (!isValid) throw new CorruptBytesError("an entry does not fit the events of its change");
  return delta;
}

function readDots(reader: Reader, count: number, dots: Dot[]): Dot[] {
  for (let left = count; left > 0; left--) dots.push(readDot(reader));
  return dots;
}
