/**
 * The state of the lattices, or a part of it, within an update or a history.
 *
 * Layout: the number of writers, and for each its id and its ranges of events. Then a path and a store for each part, up to the
 * end. A range is the distance from the previous one * 8, plus its length less one. After a 7, the rest of the length follows.
 */
import { Reader } from "../../bytes/reader.ts";
import { Writer } from "../../bytes/writer.ts";
import type { Entry } from "../entries/entry.ts";
import {
  type AnyLattices,
  checkStore,
  contextWith,
  type LatticeState,
  type OutgoingState,
} from "../lattices/lattices.ts";
import { readIds, writeWithIds } from "./head.ts";
import { PathReader, PathWriter } from "./relative-paths.ts";

const LENGTHS = 8;
const LONG = LENGTHS - 1;
/** A longer distance follows in a number of its own. */
const FAR = 1 << 24;

export function writeState(writer: Writer, places: PathWriter, { events, stores }: OutgoingState): void {
  writer.uint(events.size);
  for (const [id, ranges] of events) {
    writer.id(id);
    writer.uint(ranges.length / 2);
    for (let at = 0, last = 0; at < ranges.length; last = ranges[at + 1]!, at += 2) {
      const distance = ranges[at]! - last - 1;
      const length = ranges[at + 1]! - ranges[at]!;
      writer.uint(LENGTHS * Math.min(distance, FAR) + Math.min(length, LONG));
      if (distance >= FAR) writer.uint(distance - FAR);
      if (length >= LONG) writer.uint(length - LONG);
    }
  }
  for (const pair of stores) {
    places.write(pair[0]);
    pair[0].shape.dots!.write(writer, pair[1]);
  }
}

export function readState(reader: Reader, places: PathReader): LatticeState {
  const events = new Map<string, number[]>();
  for (let writers = reader.count(2); writers > 0; writers--) {
    const ranges: number[] = [];
    events.set(reader.id(), ranges);
    for (let left = reader.count(); left > 0; left--) {
      const head = reader.uint();
      const distance = Math.floor(head / LENGTHS);
      const length = head % LENGTHS;
      const from = (ranges.at(-1) ?? 0) + 1 + distance + (distance >= FAR ? reader.uint() : 0);
      ranges.push(from, from + length + (length === LONG ? reader.uint() : 0));
    }
  }
  const context = contextWith(events);
  const stores: [Entry, unknown][] = [];
  while (reader.left > 0) {
    const entry = places.read();
    stores.push([entry, checkStore(entry, places.dotsOf(entry).read(reader), context)]);
  }
  return { context, stores };
}

/** A state by itself. */
export function encodeState(top: Entry, state: OutgoingState): Uint8Array {
  const out = new Writer();
  writeWithIds(out, (writer) => writeState(writer, new PathWriter(writer, top), state));
  return out.bytes();
}

export function decodeState(bytes: Uint8Array, lattices: AnyLattices): LatticeState {
  const reader = new Reader(bytes);
  readIds(reader);
  return readState(reader, new PathReader(reader, lattices));
}
