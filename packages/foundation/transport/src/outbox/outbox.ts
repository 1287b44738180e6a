import { encodeInto, FastWriter } from "@coterie/node-kit/wire";
import type { SendOptions } from "@coterie/ports";
import type { OpenChannel } from "../channels.ts";
import { InvalidOptionError } from "../errors.ts";
import type { Counters } from "../metrics.ts";
import {
  frameBytes,
  frameHeader,
  frameHeaderBytes,
  lentFlag,
  recordHeaderBytes,
  type SealedFrame,
} from "../wire/frame.ts";
import { lentBytesMin, lentTableBytes } from "../wire/lent.ts";
import { Backlog, type Mark, type Room, type Stream } from "./backlog.ts";
import { WatchedRecord } from "./watched-record.ts";

/** Limits on the messages queued for one peer on one lane. */
export interface OutboxOptions {
  /** Bytes that may be queued for one peer on one lane, including bytes in flight. Default: 8 MiB. */
  readonly outboxBytesMax?: number;
  /** Records that may be queued for one peer on one lane. Default: 131,072. */
  readonly outboxRecordsMax?: number;
  /** The maximum length of a record. Longer records are dropped. Default: 16 MiB. */
  readonly recordBytesMax?: number;
  /** A frame of this size is sent before the turn ends. Default: 64 KiB. */
  readonly frameBytesTarget?: number;
}

export type OutboxLimits = Required<OutboxOptions>;

/** Fills in the defaults. Throws `InvalidOptionError` for a limit that is not a positive integer. */
export function outboxLimits(options: OutboxOptions): OutboxLimits {
  const limits = {
    outboxBytesMax: options.outboxBytesMax ?? 8 * 1024 * 1024,
    outboxRecordsMax: options.outboxRecordsMax ?? 131_072,
    recordBytesMax: options.recordBytesMax ?? 16 * 1024 * 1024,
    frameBytesTarget: options.frameBytesTarget ?? 64 * 1024,
  };
  for (const [name, value] of Object.entries(limits))
    if (!Number.isSafeInteger(value) || value <= 0 || value > 0x7fff_ffff)
      throw new InvalidOptionError(`${name} is ${value}: use an integer from 1 to 2147483647`);
  return limits;
}

/** Whether a record of this length is never sent. The simulated transport has the same rule. */
export function isOversized(bytes: number, limits: OutboxLimits): boolean {
  return bytes > limits.recordBytesMax;
}

/** Counts such a record, and tells its sender why it was dropped. */
export function dropOversized(
  bytes: number,
  limits: OutboxLimits,
  counters: Pick<Counters, "droppedOversized">,
  options: SendOptions | undefined,
): void {
  counters.droppedOversized++;
  options?.watcher?.tooLarge?.(bytes, limits.recordBytesMax);
}

/** A field sent without a copy counts only a quarter of its length, because a part is cheaper than a message. */
const lentFrameFactor = 4;

const nothingLent: readonly Uint8Array[] = [];

/**
 * Droppable records may fill the outbox up to this share of its limits. The rest is reserved for other records. This way, the
 * newest droppable records are dropped first, without a search for records to remove.
 */
const droppableShare = 0.75;
/** `drained` resolves once the outbox is filled to at most this share, so that senders wake up less often. */
const drainedShare = 0.5;

/** Short queues may exceed the outbox by this share of its bytes, so that one channel's data cannot shut out all others. */
const reserveShare = 1 / 32;

const unlimited: Room = {
  pieceBytes: Number.POSITIVE_INFINITY,
  wholeBytes: Number.POSITIVE_INFINITY,
  canSplit: false,
  isFull: false,
};

/**
 * The records queued for one peer on one lane. Records are encoded directly into frames. While the link keeps up, the frames
 * leave in order and are not copied. Otherwise their records move to the backlog, where channels take turns.
 */
export class Outbox {
  readonly #limits: OutboxLimits;
  readonly #writer = new FastWriter();
  /** Full frames, oldest first. The open frame comes after them. */
  #sealed: (SealedFrame & { readonly marks: readonly Mark[] })[] = [];
  /** Older than the sealed frames. */
  #backlog = new Backlog();
  /** Older than the backlog, but counted with the sealed frames. */
  #returned: SealedFrame[] = [];
  #sealedBytes = 0;
  #sealedRecords = 0;
  /** Bytes that were sent but not acknowledged yet. */
  #inFlight = 0;
  /** Records in the open frame. */
  #open = 0;
  #marks: Mark[] = [];
  /** The stream of the last record, and whether another stream was used since the outbox was empty. */
  #last: Pick<Mark, "channel" | "stream"> | undefined;
  #isMixed = false;
  /** Whether the open frame has a watched record, and whether the last record is one. */
  #hasWatched = false;
  #isLastWatched = false;
  #isDroppable = true;
  /** Whether the turn in which the open frame was begun is over, so that the frame may be sent. */
  #isDue = false;
  #waiters: (() => void)[] = [];

  constructor(limits: OutboxLimits) {
    this.#limits = limits;
  }

  /** Bytes queued for the peer, including bytes in flight. */
  get bytes(): number {
    return (
      this.#backlog.bytes + this.#sealedBytes + this.#writer.length + this.#writer.lentBytes + this.#inFlight
    );
  }

  /** Sets the number of bytes in flight, for transports whose peers acknowledge them. */
  setInFlight(bytes: number): void {
    const less = bytes < this.#inFlight;
    this.#inFlight = bytes;
    if (less && this.#waiters.length > 0 && this.#hasRoom()) this.#wake();
  }

  get records(): number {
    return this.#backlog.records + this.#sealedRecords + this.#open;
  }

  /** Whether only records of droppable channels are queued, or none. */
  get isDroppable(): boolean {
    return this.#isDroppable || this.records === 0;
  }

  /** Whether a sender waits for room. */
  get isAwaited(): boolean {
    return this.#waiters.length > 0;
  }

  /** Whether a record of this channel is queued. */
  has(channel: number): boolean {
    const isIn = (marks: readonly Mark[]): boolean => marks.some((mark) => mark.channel === channel);
    return this.#backlog.has(channel) || isIn(this.#marks) || this.#sealed.some(({ marks }) => isIn(marks));
  }

  get hasSealed(): boolean {
    return this.#sealed.length > 0;
  }

  /** Encodes a record into the open frame. Returns false if it was dropped. If the codec throws, nothing changes. */
  push<Message>(
    channel: OpenChannel<Message>,
    message: Message,
    counters: Counters,
    options?: SendOptions,
  ): boolean {
    const writer = this.#writer;
    const limits = this.#limits;
    const share = channel.droppable ? droppableShare : 1;
    const stream = options?.urgent ? true : options?.stream;
    const { records } = this;
    const last = this.#last;
    const isSame = last === undefined || (last.channel === channel.id && last.stream === stream);
    let reserve: number | undefined;
    if (this.bytes >= limits.outboxBytesMax * share || records >= limits.outboxRecordsMax * share) {
      reserve = isSame && !this.#isMixed && stream !== true ? 0 : this.#reserveFor(channel.id, stream);
      if (reserve <= 0) {
        counters.droppedOutboxFull++;
        return false;
      }
    }
    const before = writer.length;
    const lentBefore = writer.lent.length;
    const lentBytesBefore = writer.lentBytes;
    if (before === 0) writer.raw(frameHeader);
    writer.patch32(writer.reserve32(), channel.id);
    const position = writer.reserve32();
    writer.lendFrom(channel.lend ? lentBytesMin : Number.POSITIVE_INFINITY);
    try {
      encodeInto(channel.codec, message, writer);
    } catch (error) {
      writer.rewind(before);
      throw error;
    }
    let length = writer.length - position - 4;
    const payload = length + writer.lentBytes - lentBytesBefore;
    if (isOversized(payload, limits)) {
      writer.rewind(before);
      dropOversized(payload, limits, counters, options);
      return false;
    }
    if (reserve !== undefined && recordHeaderBytes + payload > reserve) {
      writer.rewind(before);
      counters.droppedOutboxFull++;
      return false;
    }
    if (writer.lent.length > lentBefore) length = this.#writeLentTable(position + 4, lentBefore) | lentFlag;
    writer.patch32(position, length);
    const watcher = options?.watcher;
    const watched = watcher?.queued && new WatchedRecord(watcher, channel.codec, this.#withdraw);
    if (!isSame || before === 0 || watched || this.#isLastWatched) {
      const at = position - 4;
      this.#marks.push({
        channel: channel.id,
        stream,
        at,
        lent: lentBefore,
        bytes: at + lentBytesBefore,
        watched,
      });
      if (!isSame || last === undefined) this.#last = { channel: channel.id, stream };
      this.#isLastWatched = watched !== undefined;
      this.#hasWatched ||= this.#isLastWatched;
      this.#isMixed = records > 0 && (this.#isMixed || !isSame);
      this.#isDroppable = channel.droppable && (this.#isDroppable || records === 0);
    }
    this.#open++;
    if (writer.length + writer.lentBytes / lentFrameFactor >= limits.frameBytesTarget) this.#seal();
    if (watched) watcher?.queued?.(watched);
    return true;
  }

  readonly #withdraw = (record: WatchedRecord): void => {
    if (record.place === undefined) {
      if (this.#open > 0) this.#seal();
      this.#moveToBacklog();
    }
    this.#backlog.withdraw(record);
    if (this.#waiters.length > 0 && this.#hasRoom()) this.#wake();
  };

  /** The turn of the event loop is over, so the open frame may be sent. */
  endTurn(): void {
    this.#isDue = this.#open > 0;
  }

  /** Removes and returns the next frame or piece that fits. Without `room`, the open frame does not wait for `endTurn`. */
  take(room: Room = unlimited): SealedFrame | undefined {
    if (room === unlimited) this.endTurn();
    const frame = this.#next(room);
    if (this.#waiters.length > 0 && this.#hasRoom()) this.#wake();
    return frame;
  }

  /** The connection has ended. Records that were sent in part start again. */
  restart(): void {
    this.#backlog.restart();
    this.setInFlight(0);
  }

  /** Puts a frame that was not sent back to the front. */
  putBack(frame: SealedFrame): void {
    this.#returned.unshift(frame);
    this.#isDroppable = false;
    this.#sealedBytes += frameBytes(frame);
    this.#sealedRecords += frame.records;
  }

  /** Makes the buffers of frames that the peer has received available again. */
  reuse(filled: readonly Buffer[]): void {
    for (const memory of filled) this.#writer.reuse(memory);
  }

  /** Releases buffers that are not in use. */
  shrink(): void {
    this.#writer.forgetSpare();
  }

  /** Resolves when there is room, or when the outbox is cleared. Undefined if there is room now. */
  drained(): Promise<void> | undefined {
    if (this.#hasRoom()) return undefined;
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  /** Drops all queued records and returns their number. */
  clear(): number {
    const dropped = this.records;
    this.#sealed = [];
    this.#returned = [];
    this.#backlog = new Backlog();
    this.#hasWatched = false;
    this.#marks = [];
    this.#isDue = false;
    this.#sealedBytes = 0;
    this.#sealedRecords = 0;
    this.#inFlight = 0;
    this.#open = 0;
    this.#writer.rewind(0);
    this.#wake();
    return dropped;
  }

  #next(room: Room): SealedFrame | undefined {
    if (this.#returned.length > 0) return this.#uncount(this.#returned.shift()!);
    const backlog = this.#backlog;
    if (backlog.records === 0 && !room.isFull) {
      if (this.#isDue && this.#sealed.length === 0) this.#seal();
      const first = this.#sealed[0];
      if (first === undefined) return undefined;
      const ahead = this.#isMixed ? this.#sealedBytes : frameBytes(first);
      if (ahead <= room.wholeBytes) {
        if (first.isWatched) for (const { watched, at } of first.marks) watched?.leave(first.bytes, at);
        return this.#uncount(this.#sealed.shift()!);
      }
    }
    // A single stream has nothing to overtake, so its frames keep growing while it waits.
    if (!this.#isMixed && room.isFull && this.#sealedBytes + backlog.bytes > 0) return backlog.take(room);
    if (this.#isDue && (this.#isMixed || backlog.records === 0)) this.#seal();
    this.#moveToBacklog();
    return backlog.take(room);
  }

  #uncount(frame: SealedFrame): SealedFrame {
    this.#sealedBytes -= frameBytes(frame);
    this.#sealedRecords -= frame.records;
    return frame;
  }

  #moveToBacklog(): void {
    for (const frame of this.#sealed) this.#backlog.add(this.#uncount(frame), frame.marks);
    this.#sealed.length = 0;
  }

  /** How many bytes a stream may add to the full outbox. */
  #reserveFor(channel: number, stream: Stream): number {
    if (this.#open > 0) this.#seal();
    this.#moveToBacklog();
    const backlog = this.#backlog;
    const { outboxBytesMax } = this.#limits;
    const isOthersData = backlog.hasLong || this.#inFlight >= outboxBytesMax * drainedShare;
    if (!isOthersData && stream !== true) return 0;
    return Math.min(backlog.shortRoom(channel, stream), outboxBytesMax * reserveShare - backlog.shortBytes);
  }

  /** Appends the table of the record's lent fields, which begin at index `first`. Returns the record's length. */
  #writeLentTable(start: number, first: number): number {
    const writer = this.#writer;
    const { lent } = writer;
    for (let i = first; i < lent.length; i++) writer.patch32(writer.reserve32(), lent[i]!.at - start);
    writer.patch32(writer.reserve32(), lent.length - first);
    return writer.length - start;
  }

  #seal(): void {
    const { lent, lentBytes } = this.#writer;
    const bytes = this.#writer.cut();
    const parts = lent.length === 0 ? nothingLent : lent.map((field) => field.bytes);
    this.#sealed.push({
      bytes,
      lent: parts,
      records: this.#open,
      filled: this.#writer.takeFilled(),
      marks: this.#marks,
      isWatched: this.#hasWatched,
    });
    this.#hasWatched = false;
    this.#marks = [];
    this.#isDue = false;
    this.#sealedBytes += bytes.length + lentBytes;
    this.#sealedRecords += this.#open;
    this.#open = 0;
  }

  #hasRoom(): boolean {
    return (
      this.bytes <= this.#limits.outboxBytesMax * drainedShare &&
      this.records <= this.#limits.outboxRecordsMax * drainedShare
    );
  }

  #wake(): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const resolve of waiters) resolve();
  }
}

export function frameBytesMax(limits: OutboxLimits): number {
  const table = lentTableBytes(Math.ceil(limits.recordBytesMax / lentBytesMin));
  return (
    limits.frameBytesTarget * lentFrameFactor +
    frameHeaderBytes +
    recordHeaderBytes +
    limits.recordBytesMax +
    table
  );
}
