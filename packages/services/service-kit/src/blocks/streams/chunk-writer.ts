import { BusyError, withoutContext } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import { takeFitting } from "../calls/batcher.ts";
import { ChangeWaiter } from "../calls/change-waiter.ts";

/** The least time between the starts of two sends. */
const pauseMs = 100;
/** The limit of one chunk, and of the chunks of one send. Beyond it, `write` asks the writer to wait. */
export const chunkBytesMax = 65_536;
/** A writer that ignores back pressure fails here. */
const bufferBytesMax = 16 * 2 ** 20;
/** Added to the size of each chunk, so that the number of chunks is bounded too. */
const overheadBytes = 16;

interface Waiting<Chunk> {
  readonly chunk: Chunk;
  readonly count: 1;
  readonly bytes: number;
}

const batchMax = { count: Number.POSITIVE_INFINITY, bytes: chunkBytesMax };
const resolved: Promise<void> = Promise.resolve();

/**
 * Sends the chunks of one attempt in order and in batches. The first batch is sent at once. After that, one send is in flight at
 * a time, and at most one starts in 100 ms. If a send fails, nothing more is sent, so that the output has no hole.
 */
export class ChunkWriter<Chunk> {
  readonly #clock: Clock;
  readonly #send: (chunks: Chunk[]) => Promise<unknown>;
  readonly #closing: ChangeWaiter;
  #waiting: Waiting<Chunk>[] = [];
  #bytes = 0;
  #nextAt = Number.NEGATIVE_INFINITY;
  #sending: Promise<void> | undefined;
  #room: PromiseWithResolvers<void> | undefined;
  #failure: { readonly error: unknown } | undefined;
  #isClosed = false;

  constructor(clock: Clock, send: (chunks: Chunk[]) => Promise<unknown>) {
    this.#clock = clock;
    this.#send = send;
    this.#closing = new ChangeWaiter(clock);
  }

  /**
   * Adds a chunk whose encoded size is `bytes`. Pass a copy if the user may change the chunk. The promise resolves when the buffer
   * has room again, and never rejects. Throws `OptionError`, `BusyError`, and the error of an earlier send.
   */
  write(chunk: Chunk, bytes: number): Promise<void> {
    if (this.#failure) throw this.#failure.error;
    if (this.#isClosed)
      throw new OptionError("write was called after its attempt had ended. Is an await missing?");
    if (bytes > chunkBytesMax)
      throw new OptionError(
        `A chunk has ${bytes} bytes, and the limit is ${chunkBytesMax}. Write smaller chunks.`,
      );
    if (this.#bytes + bytes > bufferBytesMax)
      throw new BusyError("16 MiB of chunks wait to be sent. Await each call of write.");
    this.#waiting.push({ chunk, count: 1, bytes: bytes + overheadBytes });
    this.#bytes += bytes + overheadBytes;
    this.#sending ??= withoutContext(() => this.#sendAll());
    if (this.#bytes <= chunkBytesMax) return resolved;
    this.#room ??= Promise.withResolvers();
    return this.#room.promise;
  }

  async #sendAll(): Promise<void> {
    // Combines the chunks that the handler writes without waiting in between.
    await resolved;
    while (this.#waiting.length > 0) {
      if (!this.#isClosed && this.#clock.now() < this.#nextAt) {
        await this.#closing.next([], this.#nextAt, 0);
        continue;
      }
      this.#nextAt = this.#clock.now() + pauseMs;
      const batch = takeFitting(this.#waiting, batchMax);
      for (const { bytes } of batch) this.#bytes -= bytes;
      if (this.#bytes <= chunkBytesMax) this.#makeRoom();
      try {
        await this.#send(batch.map(({ chunk }) => chunk));
      } catch (error) {
        this.abort(error);
      }
    }
    this.#sending = undefined;
  }

  #makeRoom(): void {
    this.#room?.resolve();
    this.#room = undefined;
  }

  /** Sends the remaining chunks without pauses. Rejects with the error of a send, or with the reason of `abort`. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#closing.onChange();
    await this.#sending;
    if (this.#failure) throw this.#failure.error;
  }

  /** Drops the waiting chunks. `write` and `close` then throw the reason. */
  abort(reason: unknown): void {
    this.#failure ??= { error: reason };
    this.#waiting = [];
    this.#bytes = 0;
    this.#makeRoom();
    this.#closing.onChange();
  }
}
