// The events of a stream are numbered from 0, and stored in pages. An event has its type (u8), the length of its value (u32,
// little-endian), and the value.
import { encodePooled } from "@coterie/state-machine";
import { type Blobs, kinds } from "./blobs.ts";
import { historyLimits, type Page, type Stream } from "./life.ts";

/** The value of a `restart` is the number of the attempt. Pages contain the positions in this list. */
const types = ["chunk", "restart", "gap"] as const;

export interface StoredEvent {
  readonly type: (typeof types)[number];
  /** Encoded. */
  readonly value: Uint8Array;
  /** The number of the event after this one. */
  readonly next: number;
}

const headBytes = 5;
/** One read ends after the page that reaches this size. */
const readBytes = 65_536;
const nothing = new Uint8Array();

export const emptyStream: Stream = { pages: [], length: 0, written: 0 };

type Added = readonly [type: StoredEvent["type"], value: Uint8Array];

function append(blobs: Blobs, stream: Stream, events: readonly Added[], written: number): Stream {
  const { pageBytes, streamBytesMax } = historyLimits;
  const pages: Page[] = [...stream.pages];
  let { length } = stream;
  for (const [type, value] of events) {
    const last = pages.at(-1);
    const isOpen = last !== undefined && last[2] < pageBytes && blobs.all.has(last[0]);
    const [number, first] = isOpen ? pages.pop()! : [blobs.add(kinds.page), length];
    const before = blobs.all.get(number)!;
    const page = blobs.grow(number, before, headBytes + value.length);
    page[before.length] = types.indexOf(type);
    page.writeUInt32LE(value.length, before.length + 1);
    page.set(value, before.length + headBytes);
    pages.push([number, first, page.length]);
    length++;
  }
  // A page that the history has dropped early counts as full, so that the list stays short.
  const sizeOf = (page: Page): number => Math.max(pageBytes, page[2]);
  let bytes = pages.reduce((sum, page) => sum + sizeOf(page), 0);
  for (; bytes > streamBytesMax; bytes -= sizeOf(pages.shift()!)) blobs.delete(pages[0]![0]);
  return { ...stream, pages, length, written };
}

/** Must be called before events are added. Notes where the events from after a restore begin. */
export function noteJump(stream: Stream, jumpedTo: number): Stream {
  const { jumps = [], length } = stream;
  return (jumps.at(-1)?.[0] ?? 0) === jumpedTo
    ? stream
    : { ...stream, jumps: [...jumps, [jumpedTo, length]] };
}

/** Adds chunks, of which the attempt has sent `from` before. Skips those that the stream has, and marks those that were lost. */
export function addChunks(blobs: Blobs, stream: Stream, from: number, chunks: readonly Uint8Array[]): Stream {
  const added = chunks.slice(Math.max(0, stream.written - from)).map((chunk): Added => ["chunk", chunk]);
  if (added.length === 0) return stream;
  if (from > stream.written) added.unshift(["gap", nothing]);
  return append(blobs, stream, added, from + chunks.length);
}

/** Must be called when an attempt begins. */
export function restart(blobs: Blobs, stream: Stream, attempt: number): Stream {
  return stream.written === 0 ? stream : append(blobs, stream, [["restart", encodePooled(attempt)]], 0);
}

/** Some events from the number `from` on. Events that were dropped become one `gap`. */
export function readEvents(blobs: Blobs, { pages, length }: Stream, from: number): StoredEvent[] {
  const events: StoredEvent[] = [];
  let [next, bytes] = [from, 0];
  const skipTo = (number: number): void => {
    if (number > next) events.push({ type: "gap", value: nothing, next: number });
    next = Math.max(next, number);
  };
  for (const [i, [number, first]] of pages.entries()) {
    if (bytes >= readBytes) return events;
    const page = (pages[i + 1]?.[1] ?? length) > next ? blobs.contentOf(number) : undefined;
    if (page === undefined) continue;
    skipTo(first);
    for (let [at, event] = [0, first]; at < page.length; event++) {
      const end = at + headBytes + page.readUInt32LE(at + 1);
      if (event >= next)
        events.push({ type: types[page[at]!]!, value: page.subarray(at + headBytes, end), next: ++next });
      at = end;
    }
    bytes += page.length;
  }
  skipTo(length);
  return events;
}

export function deleteStream(blobs: Blobs, stream: Stream | undefined): void {
  for (const [number] of stream?.pages ?? []) blobs.delete(number);
}
