import type { Cancel, Clock, NodeId } from "@coterie/ports";
import { StreamKind, type StreamMessage } from "../../gen/stream.ts";
import { StreamFailedError, StreamInterruptedError } from "../../transport-errors.ts";
import { release } from "../../wire/release.ts";
import { Overlap } from "./overlap.ts";
import { sourceSilencesMax } from "./source.ts";
import type { TransferWindow } from "./transfer-window.ts";

export interface IncomingBounds {
  /** The bytes of one stream that may be in flight or waiting to be read. Default: 1 MiB, and up to 4 MiB for a fast reader on a long link. */
  readonly windowBytes: number;
  /** After this time without a message from the other end, a stream is resumed or ended, unless the link is busy with it. Default: 5,000 ms. */
  readonly silenceMs: number;
  /** How many times in a row a stream may be resumed without receiving a new byte. Default: 5. */
  readonly resumesMax: number;
}

/** The limits of a reader, and the functions that send its messages to the writer. */
export interface IncomingParts extends IncomingBounds {
  readonly from: NodeId;
  readonly name: string;
  readonly clock: Clock;
  /** Without it, `windowBytes` is exact. */
  readonly window: TransferWindow | undefined;
  /** Requests the stream, starting at an offset. Returns the id of this attempt. */
  open(offset: number, credit: number): number;
  credit(id: number, credit: number): void;
  cancel(id: number): void;
  /** Whether the next bytes may be on their way, although none have arrived since this time. */
  mayArrive(since: number): boolean;
}

/** The reading end of a stream. It holds at most one window of bytes, and resumes the stream if a message was lost. */
export class IncomingStream {
  readonly #parts: IncomingParts;
  readonly #waiting: Uint8Array[] = [];
  readonly #overlap: Overlap;
  #id = 0;
  /** The offset of this attempt's next message. It is below `#received` while the writer repeats the overlap. */
  #expected: number;
  /** All bytes before this offset have arrived. */
  #received: number;
  /** All bytes before this offset were read. */
  #read: number;
  #credit: number;
  #readAtGrant: number;
  #ended = false;
  #error: unknown;
  #resumes = 0;
  #heardAt: number;
  /** Until when a slow source may delay the next byte, over all attempts. */
  #patienceEnds: number | undefined;
  #cancelWake: Cancel = () => {};
  #wakeReader: (() => void) | undefined;

  constructor(offset: number, parts: IncomingParts) {
    this.#parts = parts;
    this.#overlap = new Overlap(parts.windowBytes);
    this.#expected = offset;
    this.#received = offset;
    this.#read = offset;
    this.#readAtGrant = offset;
    this.#credit = offset + parts.windowBytes;
    this.#heardAt = parts.clock.now();
  }

  start(): void {
    this.#id = this.#parts.open(this.#received, this.#credit);
    this.#watch(this.#heardAt);
  }

  /** Handles a message from the writer. Messages for earlier attempts are ignored. */
  receive(message: StreamMessage): void {
    if (message.id !== this.#id || this.#done) return;
    const now = this.#parts.clock.now();
    if (message.kind === StreamKind.WAITING) {
      this.#patienceEnds ??= now + sourceSilencesMax * this.#parts.silenceMs;
      if (now >= this.#patienceEnds) return;
    }
    this.#heardAt = now;
    if (message.kind === StreamKind.FAILURE)
      this.fail(new StreamFailedError(this.#parts.from, this.#parts.name, message.code, message.message));
    else if (message.offset !== this.#expected) {
      // A message before this one was lost.
      this.#resume();
    } else if (message.kind === StreamKind.END) {
      if (this.#expected < this.#received) return this.#failAsChanged();
      this.#ended = true;
      this.#stop();
    } else if (message.kind === StreamKind.DATA) this.#take(message.data);
  }

  #take(data: Uint8Array): void {
    const repeated = this.#received - this.#expected;
    if (repeated > 0 && !this.#overlap.matches(data.subarray(0, repeated), repeated))
      return this.#failAsChanged();
    this.#patienceEnds = undefined;
    this.#expected += data.length;
    if (data.length <= repeated) return;
    const fresh = repeated > 0 ? data.subarray(repeated) : data;
    this.#resumes = 0;
    this.#received = this.#expected;
    this.#overlap.add(fresh);
    this.#waiting.push(fresh);
    this.#wakeReader?.();
  }

  #failAsChanged(): void {
    const text =
      "the source gave other bytes when the stream was resumed. It must start at its offset, and a name must always mean the same bytes";
    this.fail(new StreamFailedError(this.#parts.from, this.#parts.name, "ERR_SOURCE_CHANGED", text));
  }

  /** The reader gets the pieces that have arrived, and then the error, unless the stream is complete. */
  fail(error: unknown): void {
    if (this.#done) return;
    this.#error = error;
    this.#stop();
  }

  /** The reader gets the reason next, whatever has arrived, unless it has read the whole stream. */
  abort(reason: unknown): void {
    if (this.#ended && this.#waiting.length === 0) return;
    this.fail(reason);
    this.#error = reason;
    this.#waiting.length = 0;
  }

  /** With `borrow`, the memory of each piece is released when the next piece is requested. */
  async *read(borrow: boolean): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      for (;;) {
        const piece = this.#waiting.shift();
        if (piece !== undefined) {
          const { length } = piece;
          yield piece;
          if (borrow) release(piece);
          this.#read += length;
          this.#parts.window?.consumed(length, this.#parts.clock.now());
          this.#grant();
        } else if (this.#error !== undefined) throw this.#error;
        else if (this.#ended) return;
        else await this.#more();
      }
    } finally {
      if (!this.#done) this.#stop();
      this.#ended = true;
    }
  }

  /** Frees both ends at once, because the reader may never ask for another piece. */
  #stop(): void {
    this.#cancelWake();
    this.#parts.window?.close();
    if (!this.#ended) this.#parts.cancel(this.#id);
    this.#wakeReader?.();
  }

  get #done(): boolean {
    return this.#ended || this.#error !== undefined;
  }

  async #more(): Promise<void> {
    await new Promise<void>((resolve) => {
      this.#wakeReader = resolve;
    });
    this.#wakeReader = undefined;
  }

  /** Grants credit in steps of half the first window. This needs few messages, and the writer never has to wait for a fast reader. */
  #grant(): void {
    const { windowBytes, window } = this.#parts;
    if (this.#read - this.#readAtGrant < windowBytes / 2) return;
    this.#readAtGrant = this.#read;
    this.#credit = this.#read + (window?.bytes ?? windowBytes);
    if (!this.#done) this.#parts.credit(this.#id, this.#credit);
  }

  #resume(): void {
    if (this.#resumes++ >= this.#parts.resumesMax) {
      this.fail(new StreamInterruptedError(this.#parts.from, this.#parts.name, this.#received));
      return;
    }
    this.#parts.cancel(this.#id);
    this.#heardAt = this.#parts.clock.now();
    this.#expected = this.#overlap.startBefore(this.#received);
    this.#id = this.#parts.open(this.#expected, this.#credit);
  }

  /** Resumes the stream if the writer is silent, unless the reader is behind: the writer may then be waiting for credit. */
  #watch(from: number): void {
    const { silenceMs } = this.#parts;
    this.#cancelWake = this.#parts.clock.wake(from + silenceMs, () => {
      if (this.#done) return;
      const now = this.#parts.clock.now();
      const readerIsSlow = this.#read < this.#received;
      if (readerIsSlow) this.#heardAt = now;
      else if (now >= this.#heardAt + silenceMs) {
        if (this.#parts.mayArrive(this.#heardAt)) return this.#watch(now);
        this.#resume();
      }
      if (!this.#done) this.#watch(this.#heardAt);
    });
  }
}
