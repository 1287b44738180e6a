import type { Clock } from "@coterie/ports";
import { type Delivery, reasonOf } from "@coterie/queue";
import { ChunkWriter } from "@coterie/service-kit/internal";
import { values } from "@coterie/state-machine";
import { ProgressReports } from "../progress.ts";

/** The least time between two stored reports of progress, unless a caller listens. */
const progressMs = 500;

const chunks = values<unknown>();

/** Stores the progress and the stream of one attempt. It is created when the handler first reports either. */
export class AttemptReports {
  /** Whether chunks were dropped because the job may be with another worker. */
  isInterrupted = false;
  readonly #clock: Clock;
  readonly #message: Delivery;
  readonly #warn: (text: string) => void;
  readonly #pauseMs: number;
  #progress: ProgressReports | undefined;
  #writer: ChunkWriter<unknown> | undefined;

  constructor(clock: Clock, message: Delivery, warn: (text: string) => void, hasListener = false) {
    this.#pauseMs = hasListener ? 0 : progressMs;
    this.#clock = clock;
    this.#message = message;
    this.#warn = warn;
  }

  progress(latest: unknown): void {
    const message = this.#message;
    this.#progress ??= new ProgressReports(this.#clock, (progress) => message.report({ progress }), {
      pauseMs: this.#pauseMs,
      onInvalid: (error) => this.#warn(`The progress of ${message.queue} is dropped: ${reasonOf(error)}`),
    });
    this.#progress.add(latest);
  }

  write(chunk: unknown): Promise<void> {
    const bytes = chunks.encode(chunk);
    this.#writer ??= new ChunkWriter(this.#clock, (batch) => this.#send(batch));
    // The handler may change the chunk while it waits to be sent.
    return this.#writer.write(typeof chunk === "string" ? chunk : chunks.decode(bytes), bytes.length);
  }

  /**
   * Waits for as long as this attempt holds the job, so that a change of the leader fails no attempt. After that, chunks are
   * dropped without an error, because `write` may be the listener of an event.
   */
  async #send(batch: unknown[]): Promise<void> {
    const { signal, queue } = this.#message;
    const isStored = await this.#message
      .report({ chunks: batch }, { signal, timeoutMs: Number.POSITIVE_INFINITY })
      .catch((error) => (signal.aborted ? false : Promise.reject(error)));
    if (isStored) return;
    if (signal.aborted) this.isInterrupted = true;
    else this.#warn(`Chunks of ${queue} are dropped: their attempt has lost its job.`);
  }

  /** Sends what waits. Rejects if the stream is incomplete. */
  async close(): Promise<void> {
    this.#progress?.flush();
    await this.#writer?.close();
  }
}
