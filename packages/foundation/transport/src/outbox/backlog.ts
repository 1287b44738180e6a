import { concatBytes } from "@coterie/ports";
import {
  frameBytes,
  frameHeader,
  frameHeaderBytes,
  lentFlag,
  readUint32,
  recordHeaderBytes,
  type SealedFrame,
} from "../wire/frame.ts";
import { pieceHeader, slotsMax, unfinishedBytesMax } from "../wire/pieces.ts";
import type { WatchedRecord } from "./watched-record.ts";

/** A series of records within a channel: the name of a stream, or `true` for the urgent records. */
export type Stream = string | true | undefined;

/** Where consecutive records of one stream begin in a frame, and how many lent fields and bytes precede them. */
export interface Mark {
  readonly channel: number;
  readonly stream: Stream;
  readonly at: number;
  readonly lent: number;
  readonly bytes: number;
  /** A watched record has a mark of its own. */
  readonly watched?: WatchedRecord | undefined;
}

/** What a connection can take now. */
export interface Room {
  /** The length of a frame or piece that is cut to size. */
  readonly pieceBytes: number;
  /** Frames and records up to this length are not worth cutting. */
  readonly wholeBytes: number;
  /** Whether the peer accepts pieces. */
  readonly canSplit: boolean;
  /** Whether the window is full, so that only short queues may send. */
  readonly isFull: boolean;
}

/** Consecutive records of one stream, in the memory of their frame. */
interface Run {
  readonly frame: SealedFrame;
  readonly end: number;
  /** The position of the next record, and the index of its first lent field. */
  at: number;
  lent: number;
  next: Run | undefined;
  previous: Run | undefined;
  readonly watched: WatchedRecord | undefined;
}

interface Queue {
  readonly key: string | number;
  readonly channel: number;
  readonly shortBytes: number;
  bytes: number;
  first: Run | undefined;
  last: Run;
  /** Set while the first record travels in pieces: the length of its frame, and how much of it was sent. */
  split: { readonly slot: number; readonly bytes: number; sent: number } | undefined;
}

interface Place {
  readonly queue: Queue;
  readonly run: Run;
}

/** Up to this length, a queue counts as short. */
const shortBytesOf = (stream: Stream): number => (stream === true ? 64 * 1024 : 4 * 1024);
/** Short queues may send this many pieces' worth of bytes before a long queue gets a turn. */
const shortTurnsMax = 4;

function keyOf(channel: number, stream: Stream): string | number {
  if (stream === undefined) return channel;
  return stream === true ? -channel : `${channel} ${stream}`;
}

/** The records that wait for a busy link. Each stream has a queue. Short queues go first, and long ones take turns. */
export class Backlog {
  readonly #queues = new Map<string | number, Queue>();
  /** Both in the order of their turns. */
  readonly #short = new Set<Queue>();
  readonly #long = new Set<Queue>();
  readonly #slots = new Set<number>();
  #unfinishedBytes = 0;
  /** The bytes of short queues that were sent since the last turn of a long one. */
  #overtaken = 0;
  /** Whether records may have been sent over an earlier connection, whose socket may still read their buffers. */
  #isInherited = false;
  records = 0;
  /** The bytes that were not sent yet, without the headers of frames. */
  bytes = 0;
  shortBytes = 0;

  get hasLong(): boolean {
    return this.#long.size > 0;
  }

  /** How many more bytes the queue of a stream can take and still be short. */
  shortRoom(channel: number, stream: Stream): number {
    const queue = this.#queues.get(keyOf(channel, stream));
    return queue !== undefined && this.#long.has(queue) ? 0 : shortBytesOf(stream) - (queue?.bytes ?? 0);
  }

  has(channel: number): boolean {
    for (const queue of this.#queues.values()) if (queue.channel === channel) return true;
    return false;
  }

  /** Distributes the records of a frame to their queues, without copying them. */
  add(frame: SealedFrame, marks: readonly Mark[]): void {
    if (this.records === 0) this.#isInherited = false;
    this.records += frame.records;
    for (let i = 0; i < marks.length; i++) {
      const { channel, stream, at, lent, bytes, watched } = marks[i]!;
      const key = keyOf(channel, stream);
      let queue = this.#queues.get(key);
      const end = marks[i + 1]?.at ?? frame.bytes.length;
      const run: Run = { frame, at, lent, end, next: undefined, previous: queue?.last, watched };
      if (queue === undefined) {
        const shortBytes = shortBytesOf(stream);
        queue = { key, channel, shortBytes, bytes: 0, first: run, last: run, split: undefined };
        this.#queues.set(key, queue);
        this.#short.add(queue);
      } else queue.last.next = run;
      queue.last = run;
      if (watched) watched.place = { queue, run } satisfies Place;
      this.#resize(queue, (marks[i + 1]?.bytes ?? frameBytes(frame)) - bytes);
      if (queue.bytes <= queue.shortBytes || !this.#short.delete(queue)) continue;
      this.shortBytes -= queue.bytes;
      this.#long.add(queue);
    }
  }

  /** Removes and returns the next frame or piece. */
  take(room: Room): SealedFrame | undefined {
    const isLongDue = !room.isFull && this.hasLong && this.#overtaken >= shortTurnsMax * room.pieceBytes;
    if (this.#short.size > 0 && !isLongDue) {
      const frame = this.#gather(this.#short, room.pieceBytes);
      this.#overtaken += frameBytes(frame);
      return frame;
    }
    if (room.isFull) return undefined;
    this.#overtaken = 0;
    for (const queue of this.#long) {
      this.#long.delete(queue);
      this.#long.add(queue);
      const frame = this.#takeLong(queue, room);
      if (frame !== undefined) return frame;
    }
    return undefined;
  }

  /** The connection has ended. The peer has delivered no unfinished record, so each starts again. */
  restart(): void {
    this.#isInherited = true;
    for (const queue of this.#long) {
      this.#endSplit(queue);
      const { watched } = queue.first!;
      if (watched === undefined) continue;
      watched.hasLeft = false;
      if (watched.isWithdrawn) this.withdraw(watched);
    }
  }

  /** Removes a record that has not begun to leave, unless the outbox was cleared since. */
  withdraw({ place }: WatchedRecord): void {
    if (place === undefined) return;
    const { queue, run } = place as Place;
    if (this.#queues.get(queue.key) === queue) this.#remove(queue, measure(run, 0), run);
  }

  /** Returns undefined if the queue must wait until other queues have finished their records. */
  #takeLong(queue: Queue, { pieceBytes, wholeBytes, canSplit }: Room): SealedFrame | undefined {
    if (queue.split !== undefined) return this.#piece(queue, pieceBytes);
    const { frame, at, end, watched } = queue.first!;
    const length = frameBytes(frame);
    if (isLongFrame(queue) && length <= wholeBytes) {
      const filled = this.#filled(queue);
      watched?.leave(frame.bytes, at);
      this.#remove(queue, { end, lent: frame.lent.length, records: frame.records, bytes: length - at });
      return filled === frame.filled ? frame : { ...frame, filled };
    }
    const bytes = frameHeaderBytes + measure(queue.first!, 0).bytes;
    if (bytes <= wholeBytes || !canSplit) return this.#gather(new Set([queue]), pieceBytes);
    if (this.#slots.size >= slotsMax || this.#unfinishedBytes >= unfinishedBytesMax) return undefined;
    let slot = 0;
    while (this.#slots.has(slot)) slot++;
    this.#slots.add(slot);
    this.#unfinishedBytes += bytes;
    queue.split = { slot, bytes, sent: 0 };
    watched?.leave(frame.bytes, at);
    return this.#piece(queue, pieceBytes);
  }

  /** Copies records into a frame of up to `bytesMax`, but at least one record. */
  #gather(queues: Set<Queue>, bytesMax: number): SealedFrame {
    const parts: Uint8Array[] = [frameHeader];
    const lent: Uint8Array[] = [];
    let [left, records] = [bytesMax, 0];
    let filled: Buffer | undefined;
    let isWatched = false;
    for (const queue of queues) {
      const before = records;
      for (let run = queue.first; run !== undefined; run = queue.first) {
        if (records > 0 && isLongFrame(queue)) break;
        const span = measure(run, left);
        if (span.bytes > left && records > 0) break;
        filled ??= this.#filled(queue);
        run.watched?.leave(run.frame.bytes, run.at);
        isWatched ||= run.watched !== undefined;
        parts.push(run.frame.bytes.subarray(run.at, span.end));
        for (let i = run.lent; i < span.lent; i++) lent.push(run.frame.lent[i]!);
        left -= span.bytes;
        records += span.records;
        this.#remove(queue, span);
      }
      if (queue.first === undefined) continue;
      if (records > before && queues.delete(queue)) queues.add(queue);
      break;
    }
    return { bytes: concatBytes(parts) as Buffer, lent, records, filled, isWatched };
  }

  #piece(queue: Queue, pieceBytes: number): SealedFrame {
    const [run, split] = [queue.first!, queue.split!];
    const span = measure(run, 0);
    const record = run.frame.bytes.subarray(run.at, span.end);
    const fields = run.frame.lent.slice(run.lent, span.lent);
    const lengths =
      split.sent > 0 ? [] : [frameHeaderBytes + record.length, ...fields.map(({ length }) => length)];
    const length = Math.min(pieceBytes, split.bytes - split.sent);
    const lent = slice([frameHeader, record, ...fields], split.sent, length);
    split.sent += length;
    this.bytes -= length;
    const isLast = split.sent === split.bytes;
    const filled = isLast ? this.#filled(queue) : undefined;
    if (isLast) {
      this.#endSplit(queue);
      this.#remove(queue, span);
    }
    const pieceOf = { channel: queue.channel, bytes: split.bytes };
    return { bytes: pieceHeader(split.slot, lengths), lent, records: isLast ? 1 : 0, filled, pieceOf };
  }

  #endSplit(queue: Queue): void {
    if (queue.split === undefined) return;
    this.#slots.delete(queue.split.slot);
    this.#unfinishedBytes -= queue.split.bytes;
    this.bytes += queue.split.sent;
    queue.split = undefined;
  }

  /** The buffer of earlier frames is passed on only if none of their records can still be waiting. */
  #filled({ first }: Queue): Buffer | undefined {
    const isOldest = this.#queues.size === 1 && first!.at === frameHeaderBytes;
    return isOldest && !this.#isInherited ? first!.frame.filled : undefined;
  }

  #remove(queue: Queue, { end, lent, records, bytes }: Span, run: Run = queue.first!): void {
    run.at = end;
    run.lent = lent;
    this.records -= records;
    this.#resize(queue, -bytes);
    if (end < run.end) return;
    const { previous, next, watched } = run;
    if (watched) watched.place = undefined;
    if (previous) previous.next = next;
    else queue.first = next;
    if (next) next.previous = previous;
    else if (previous) queue.last = previous;
    // An old run would keep all later ones alive until the next full garbage collection.
    run.next = undefined;
    if (queue.first !== undefined) return;
    this.#queues.delete(queue.key);
    if (!this.#short.delete(queue)) this.#long.delete(queue);
  }

  #resize(queue: Queue, bytes: number): void {
    queue.bytes += bytes;
    this.bytes += bytes;
    if (this.#short.has(queue)) this.shortBytes += bytes;
  }
}

/** Whether a queue begins with a whole frame that is too long to be copied for joining it with others. */
function isLongFrame({ first, shortBytes }: Queue): boolean {
  const { frame, at, end } = first!;
  return at === frameHeaderBytes && end === frame.bytes.length && frameBytes(frame) > shortBytes;
}

/** The first records of a run: where they and their lent fields end, their number, and their length with these fields. */
interface Span {
  end: number;
  lent: number;
  records: number;
  bytes: number;
}

/** Returns the records of a run that fit into `bytesMax`, but at least one. */
function measure({ frame, at, end, lent }: Run, bytesMax: number): Span {
  const span: Span = { end: at, lent, records: 0, bytes: 0 };
  while (span.end < end) {
    const flagged = readUint32(frame.bytes, span.end + 4);
    const length = recordHeaderBytes + (flagged & ~lentFlag);
    const fields = flagged & lentFlag ? readUint32(frame.bytes, span.end + length - 4) : 0;
    let bytes = span.bytes + length;
    for (let i = 0; i < fields; i++) bytes += frame.lent[span.lent + i]!.length;
    if (bytes > bytesMax && span.records > 0) break;
    span.end += length;
    span.lent += fields;
    span.records++;
    span.bytes = bytes;
  }
  return span;
}

/** Returns views of a range of the parts, as if they were joined. */
function slice(parts: readonly Uint8Array[], from: number, length: number): Uint8Array[] {
  const views: Uint8Array[] = [];
  let start = from;
  for (const part of parts) {
    if (start < part.length && start + length > 0)
      views.push(part.subarray(Math.max(0, start), start + length));
    start -= part.length;
  }
  return views;
}
