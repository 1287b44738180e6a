import type { Clock } from "@coterie/host";
import { ChangeWaiter } from "@coterie/service-kit";
import { values } from "@coterie/state-machine";

/** Large reports are sent less often, so that one task cannot fill the log. */
const bytesPerMs = 100;
/** Smaller reports need no pause. */
const smallBytesMax = 1_000;

const reports = values<unknown>();

/** Sends the progress of one attempt, one report at a time. Keeps only the latest of the reports that wait. */
export class ProgressReports {
  readonly #clock: Clock;
  readonly #send: (progress: unknown) => Promise<void>;
  readonly #closing: ChangeWaiter;
  #latest: { readonly progress: unknown } | undefined;
  #isSending = false;
  #isClosed = false;

  constructor(clock: Clock, send: (progress: unknown) => Promise<void>) {
    this.#clock = clock;
    this.#send = send;
    this.#closing = new ChangeWaiter(clock);
  }

  add(progress: unknown): void {
    if (this.#isClosed) return;
    this.#latest = { progress };
    if (!this.#isSending) void this.#sendAll();
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    // Combines the reports that the handler makes without waiting in between.
    await Promise.resolve();
    while (this.#latest !== undefined) {
      const { progress } = this.#latest;
      this.#latest = undefined;
      try {
        const { length } = reports.encode(progress);
        await this.#send(progress);
        if (length > smallBytesMax) await this.#closing.next([], this.#clock.now() + length / bytesPerMs, 0);
      } catch {
        // Progress that cannot be sent is dropped.
      }
    }
    this.#isSending = false;
  }

  /** Accepts no further reports. A report that waits is still sent. */
  close(): void {
    this.#isClosed = true;
    this.#closing.onChange();
  }
}
