// A document's counter names its additions, so that an undo can restore them without counting any twice, and a removal can
// exclude exactly those that it has seen. A writer's consecutive additions form a share, which is named by the dot of the first.

import type { Dot } from "@coterie/clocks";
import type { Reader } from "../../bytes/reader.ts";
import type { Writer } from "../../bytes/writer.ts";
import { CorruptBytesError } from "../../errors.ts";
import type { DotStore } from "../../kernel/dot-store.ts";
import {
  compareDots,
  joinDots,
  joinFew,
  readDot,
  readSorted,
  sortedDots,
  writeDot,
} from "../../kernel/dots.ts";

/** A share after one of its additions: the counter of that addition's dot, and the sum up to it. */
export interface Point {
  readonly version: number;
  readonly total: number;
}

/** The additions of a share after `from`, up to `to`. */
export interface Additions {
  readonly share: Dot;
  readonly from: Point;
  readonly to: Point;
}

export interface Range extends Additions {
  /** The share itself, or the dot of the undo that has restored these additions. */
  readonly copy: Dot;
}

/** A whole share under the dot of its latest addition. Its writer replaces it with the next addition. */
export interface Share extends Dot {
  readonly first: number;
  readonly total: number;
}

/** A removal has seen a copy up to `to`. If its writer has replaced the removed dot concurrently, only the rest counts. */
export interface Note {
  readonly copy: Dot;
  readonly to: Point;
  /** The number of document operations that the removal has seen. */
  readonly operations: number;
}

export type Stored = Share | (Dot & (Range | Note));
/** Sorted by dot. Immutable. */
export type CounterStore = readonly Stored[];

export const START: Point = { version: 0, total: 0 };

export const isShare = (one: Stored): one is Share => "first" in one;
export const isNote = (one: Stored): one is Dot & Note => "operations" in one;

// A store of shares with one addition each has the layout of a `causalCounter`, which is all that 1.x wrote: the number of
// entries, and each dot with its total. Any other store begins with 0x80 0x00, which is no valid number, and has a tag after each
// dot: NOTE, RANGE, or SHARE plus the distance to the share's first dot.
const LONG = 0x80;
const [NOTE, RANGE, SHARE] = [0, 1, 2];

export const counterDots: DotStore<CounterStore> = {
  .../* @__PURE__ */ sortedDots<Stored>(readShare, writeEntry),
  join: joinDots,
  joinFew,
  write(writer, store) {
    const isShort = store.every((one) => isShare(one) && one.first === one.counter);
    if (!isShort) {
      writer.byte(LONG);
      writer.byte(0);
    }
    writer.uint(store.length);
    for (const one of store) {
      writeDot(writer, one);
      if (isShort) writer.int((one as Share).total);
      else writeEntry(writer, one);
    }
  },
  read(reader) {
    const low = reader.byte();
    const high = low < LONG ? 0 : reader.uint();
    const isShort = low !== LONG || high > 0;
    if (isShort && low >= LONG && high === 0) throw new CorruptBytesError("a number is longer than needed");
    const count = isShort ? (low % LONG) + LONG * high : reader.uint();
    reader.expect(2 * count);
    const read = isShort ? readShare : readEntry;
    return count === 1 ? [read(reader)] : readSorted(count, () => read(reader), compareDots);
  },
};

function writeEntry(writer: Writer, one: Stored): void {
  if (isShare(one)) {
    writer.uint(SHARE + one.counter - one.first);
    writer.int(one.total);
    return;
  }
  writer.uint(isNote(one) ? NOTE : RANGE);
  writeName(writer, one.copy);
  writePoint(writer, one.to);
  if (isNote(one)) writer.uint(one.operations);
  else {
    writeName(writer, one.share);
    writePoint(writer, one.from);
  }
}

function readShare(reader: Reader): Stored {
  const { id, counter } = readDot(reader);
  return { id, counter, first: counter, total: reader.int() };
}

function readEntry(reader: Reader): Stored {
  const { id, counter } = readDot(reader);
  const tag = reader.uint();
  if (tag - SHARE >= counter)
    throw new CorruptBytesError("a share of a counter begins before the first event");
  if (tag >= SHARE) return { id, counter, first: counter - (tag - SHARE), total: reader.int() };
  const [copy, to] = [readName(reader), readPoint(reader)];
  if (tag === NOTE) return { id, counter, copy, to, operations: reader.uint() };
  return { id, counter, copy, to, share: readName(reader), from: readPoint(reader) };
}

/** The name of a share or copy is not one of the store's dots. */
function writeName(writer: Writer, { id, counter }: Dot): void {
  writer.id(id);
  writer.uint(counter);
}

function readName(reader: Reader): Dot {
  return { id: reader.id(), counter: reader.uint() };
}

function writePoint(writer: Writer, { version, total }: Point): void {
  writer.uint(version);
  writer.int(total);
}

function readPoint(reader: Reader): Point {
  return { version: reader.uint(), total: reader.int() };
}
