import { FastWriter } from "@coterie/node-kit/wire";
import type { OpenChannel } from "./channels.ts";
import { InvalidOptionError } from "./errors.ts";
import type { Counters } from "./metrics.ts";
import { frameHeader, frameHeaderBytes, lentFlag, recordHeaderBytes } from "./wire/frame.ts";
import { lentBytesMin, lentTableBytes } from "./wire/lent.ts";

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

/** A complete frame. Its memory is not overwritten until the peer has received the frame. */
export interface SealedFrame {
  readonly bytes: Buffer;
  /** The record fields that were not copied, in order. They are sent as additional parts of the same message. */
  readonly lent: readonly Uint8Array[];
  readonly records: number;
  /** A buffer that contains only earlier frames. Pass it to `reuse` once the peer has received this frame. */
  readonly filled: Buffer | undefined;
}

/** A field sent without a copy counts only a quarter of its length, because a part is cheaper than a message. */
const lentFrameFactor = 4;

/** The length of a frame, including the fields sent without a copy. */
export function frameBytes({ bytes, lent }: SealedFrame): number {
  let sum = bytes.length;
  for (const part of lent) sum += part.length;
  return sum;
}

const nothingLent: readonly Uint8Array[] = [];

/**
 * Droppable records may fill the outbox up to this share of its limits. The rest is reserved for other records. This way, the
 * newest droppable records are dropped first, without a search for records to remove.
 */
const droppableShare = 0.75;
/** `drained` resolves once the outbox is filled to at most this share, so that senders wake up less often. */
const drainedShare = 0.5;

/** The records queued for one peer on one lane. Records are encoded directly into frames, and frames are not copied. */
export class Outbox {
  readonly #limits: OutboxLimits;
  readonly #writer = new FastWriter();
  /** Full frames, oldest first. The open frame comes after them. */
  #sealed: SealedFrame[] = [];
  #sealedBytes = 0;
  #sealedRecords = 0;
  /** Bytes that were sent but not acknowledged yet. */
  #inFlight = 0;
  /** Records in the open frame. */
  #open = 0;
  #waiters: (() => void)[] = [];

  constructor(limits: OutboxLimits) {
    this.#limits = limits;
  }

  /** Bytes queued for the peer, including bytes in flight. */
  get bytes(): number {
    return this.#sealedBytes + this.#writer.length + this.#writer.lentBytes + this.#inFlight;
  }

  /** Sets the number of bytes in flight, for transports whose peers acknowledge them. */
  setInFlight(bytes: number): void {
    const less = bytes < this.#inFlight;
    this.#inFlight = bytes;
    if (less && this.#waiters.length > 0 && this.#hasRoom()) this.#wake();
  }

  get records(): number {
    return this.#sealedRecords + this.#open;
  }

  get hasSealed(): boolean {
    return this.#sealed.length > 0;
  }

  /** Encodes a record into the open frame. Returns false if it was dropped. If the codec throws, nothing changes. */
  push<Message>(channel: OpenChannel<Message>, message: Message, counters: Counters): boolean {
    const writer = this.#writer;
    const limits = this.#limits;
    const share = channel.droppable ? droppableShare : 1;
    const before = writer.length;
    const lentBefore = writer.lent.length;
    const lentBytesBefore = writer.lentBytes;
    if (
      this.#sealedBytes + before + lentBytesBefore + this.#inFlight >= limits.outboxBytesMax * share ||
      this.#sealedRecords + this.#open >= limits.outboxRecordsMax * share
    ) {
      counters.droppedOutboxFull++;
      return false;
    }
    if (before === 0) writer.raw(frameHeader);
    writer.patch32(writer.reserve32(), channel.id);
    const position = writer.reserve32();
    writer.lendFrom(channel.lend ? lentBytesMin : Number.POSITIVE_INFINITY);
    try {
      channel.codec.encode(message, writer);
    } catch (error) {
      writer.rewind(before);
      throw error;
    }
    let length = writer.length - position - 4;
    if (length + writer.lentBytes - lentBytesBefore > limits.recordBytesMax) {
      writer.rewind(before);
      counters.droppedOversized++;
      return false;
    }
    if (writer.lent.length > lentBefore) length = this.#writeLentTable(position + 4, lentBefore) | lentFlag;
    writer.patch32(position, length);
    this.#open++;
    if (writer.length + writer.lentBytes / lentFrameFactor >= limits.frameBytesTarget) this.#seal();
    return true;
  }

  /** Removes and returns the next frame to send. This is the open frame if no other frame is waiting. */
  take(): SealedFrame | undefined {
    if (this.#sealed.length === 0) {
      if (this.#open === 0) return undefined;
      this.#seal();
    }
    const frame = this.#sealed.shift()!;
    this.#sealedBytes -= frameBytes(frame);
    this.#sealedRecords -= frame.records;
    if (this.#waiters.length > 0 && this.#hasRoom()) this.#wake();
    return frame;
  }

  /** Puts a frame that was not sent back to the front. */
  putBack(frame: SealedFrame): void {
    this.#sealed.unshift(frame);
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

  /** Resolves when there is room, or when the outbox is cleared. */
  drained(): Promise<void> {
    if (this.#hasRoom()) return Promise.resolve();
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  /** Drops all queued records and returns their number. */
  clear(): number {
    const dropped = this.records;
    this.#sealed = [];
    this.#sealedBytes = 0;
    this.#sealedRecords = 0;
    this.#inFlight = 0;
    this.#open = 0;
    this.#writer.rewind(0);
    this.#wake();
    return dropped;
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
    this.#sealed.push({ bytes, lent: parts, records: this.#open, filled: this.#writer.takeFilled() });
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
