import { type Clock, TimeoutError, type Wait } from "@coterie/host";
import { sleepUntil } from "@coterie/log-engine";
import { ClusterOptionError } from "../errors.ts";

/** The time limit and the signal of a call that has several steps. */
export class Deadline {
  readonly timeoutMs: number;
  readonly #clock: Clock;
  readonly #at: number;
  readonly #signal: AbortSignal | undefined;

  /** Throws `ClusterOptionError`, or the signal's reason. */
  constructor(clock: Clock, { signal, timeoutMs }: Wait, defaultMs: number) {
    signal?.throwIfAborted();
    this.timeoutMs = timeoutMs ?? defaultMs;
    if (typeof this.timeoutMs !== "number" || !(this.timeoutMs >= 0))
      throw new ClusterOptionError(`timeoutMs must be a number of milliseconds, not ${String(timeoutMs)}.`);
    this.#clock = clock;
    this.#at = clock.now() + this.timeoutMs;
    this.#signal = signal;
  }

  /** The options for the next step: the remaining time, but at most `maxMs`. */
  rest(maxMs: number = 2 ** 30): Wait {
    return { signal: this.#signal, timeoutMs: Math.max(1, Math.min(maxMs, this.#at - this.#clock.now())) };
  }

  /** The deadline of a step that may take at most `maxMs`. */
  step(maxMs: number): Deadline {
    return new Deadline(this.#clock, this.rest(maxMs), maxMs);
  }

  /** Waits before the next try. If the time is over, throws a `TimeoutError` with this text. */
  async pause(text: string, mayCommit = false): Promise<void> {
    const now = this.#clock.now();
    if (now >= this.#at) throw new TimeoutError(text, { mayCommit });
    await sleepUntil(this.#clock, Math.min(this.#at, now + 100), this.#signal);
  }

  /** Waits for a step that has no time limit of its own. The step continues after a `TimeoutError` with this text. */
  async race<T>(step: Promise<T>, text: string): Promise<T> {
    const { promise, reject } = Promise.withResolvers<never>();
    const abort = (): void => reject(this.#signal!.reason);
    const cancel = this.#clock.wake(this.#at, () => reject(new TimeoutError(text)));
    if (this.#signal?.aborted) abort();
    this.#signal?.addEventListener("abort", abort);
    try {
      return await Promise.race([step, promise]);
    } finally {
      cancel();
      this.#signal?.removeEventListener("abort", abort);
    }
  }
}
