import { withoutContext } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { values } from "@coterie/state-machine";

/** Large reports are sent less often, so that one job cannot fill the log. */
const bytesPerMs = 100;
/** Smaller reports need no pause. */
const smallBytesMax = 1_000;

const reports = values<unknown>();

interface Pacing {
  /** The least time between two reports. */
  readonly pauseMs: number;
  /** Called for a report that can never be sent. */
  readonly onInvalid: (error: unknown) => void;
}

/** Sends the progress of one attempt, one report at a time. Keeps only the latest of the reports that wait. */
export class ProgressReports {
  readonly #clock: Clock;
  readonly #send: (progress: unknown) => Promise<unknown>;
  readonly #pacing: Pacing;
  readonly #closing: ChangeWaiter;
  #latest: { readonly progress: unknown } | undefined;
  #isSending = false;
  #isClosed = false;

  constructor(clock: Clock, send: (progress: unknown) => Promise<unknown>, pacing: Pacing) {
    this.#pacing = pacing;
    this.#clock = clock;
    this.#send = send;
    this.#closing = new ChangeWaiter(clock);
  }

  add(progress: unknown): void {
    if (this.#isClosed) return;
    this.#latest = { progress };
    if (!this.#isSending) void withoutContext(() => this.#sendAll());
  }

  async #sendAll(): Promise<void> {
    this.#isSending = true;
    // Combines the reports that the handler makes without waiting in between.
    await Promise.resolve();
    while (this.#latest !== undefined) {
      const bytes = await this.#sendLatest();
      const pauseMs = Math.max(this.#pacing.pauseMs, bytes > smallBytesMax ? bytes / bytesPerMs : 0);
      if (pauseMs > 0) await this.#closing.next([], this.#clock.now() + pauseMs, 0);
    }
    this.#isSending = false;
  }

  /** Resolves with the size of the report. Progress that cannot be sent is dropped. */
  async #sendLatest(): Promise<number> {
    const { progress } = this.#latest!;
    this.#latest = undefined;
    let bytes: number | undefined;
    try {
      bytes = reports.encode(progress).length;
      await this.#send(progress);
      return bytes;
    } catch (error) {
      if (bytes === undefined || error instanceof OptionError) this.#pacing.onInvalid(error);
      return 0;
    }
  }

  /** Accepts no further reports, and sends the waiting one now, even if another one is in flight. */
  flush(): void {
    this.#isClosed = true;
    this.#closing.onChange();
    if (this.#latest !== undefined) void this.#sendLatest();
  }
}
