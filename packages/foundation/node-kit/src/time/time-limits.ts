// Waiting for one promise, or for a time. For many callers that share one timer, see waiting.ts.
import { OptionError } from "@coterie/options";
import type { Clock, Wait } from "@coterie/ports";
import { TimeoutError } from "../errors.ts";
import { onAbort } from "./on-abort.ts";

/** The longest pause between two tries. */
const retryMs = 100;

/** Resolves at this time on the clock. Rejects with the signal's reason as soon as the signal is aborted. */
export function sleepUntil(clock: Clock, at: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      cancel();
      reject(signal!.reason);
    };
    const ignoreSignal = signal && onAbort(signal, abort);
    const cancel = clock.wake(at, () => {
      ignoreSignal?.();
      resolve();
    });
    if (signal?.aborted) abort();
  });
}

/** Like `sleepUntil`, but for a duration. With 0 ms, it only lets other tasks run. */
export function sleep(clock: Clock, ms: number, signal?: AbortSignal): Promise<void> {
  return sleepUntil(clock, clock.now() + ms, signal);
}

/**
 * Waits for work that cannot be interrupted, by default without a time limit. Rejects with the signal's reason, or with the
 * error of `timedOut`. In both cases the work continues.
 */
export function within<T>(clock: Clock, work: Promise<T>, wait: Wait, timedOut: () => unknown): Promise<T> {
  return raceUntil(clock, work, clock.now() + (wait.timeoutMs ?? Infinity), wait.signal, timedOut);
}

/** Like `within`, but resolves with whether the work has ended. Never rejects, even if the work does. */
export async function endsWithin(clock: Clock, work: Promise<unknown>, wait: Wait): Promise<boolean> {
  let hasEnded = false;
  const end = (): boolean => (hasEnded = true);
  return within(clock, work.then(end, end), wait, () => {}).catch(() => hasEnded);
}

/**
 * Like `within`, but starts the work with a signal that is aborted at the time limit. The work may ignore that signal.
 */
export async function withTimeLimit<T>(
  clock: Clock,
  timeoutMs: number,
  work: (signal: AbortSignal) => Promise<T>,
  timedOut: () => Error = () =>
    new TimeoutError(`There was no answer within ${timeoutMs / 1_000} s.`, { mayCommit: true }),
): Promise<T> {
  const late = new AbortController();
  let error: Error | undefined;
  try {
    return await within(clock, work(late.signal), { timeoutMs }, () => (error = timedOut()));
  } finally {
    if (error) late.abort(error);
  }
}

async function raceUntil<T>(
  clock: Clock,
  work: Promise<T>,
  at: number,
  signal: AbortSignal | undefined,
  timedOut: () => unknown,
): Promise<T> {
  if (at === Infinity && signal === undefined) return work;
  const { promise, reject } = Promise.withResolvers<never>();
  const abort = (): void => reject(signal!.reason);
  const cancel = at < Infinity && !signal?.aborted ? clock.wake(at, () => reject(timedOut())) : undefined;
  if (signal?.aborted) abort();
  const ignoreSignal = signal && onAbort(signal, abort);
  try {
    return await Promise.race([work, promise]);
  } finally {
    cancel?.();
    ignoreSignal?.();
  }
}

/** The time limit and the signal of a call that has several steps. */
export class Deadline {
  readonly clock: Clock;
  /** The time for the whole call. */
  readonly timeoutMs: number;
  /** The time on the clock at which the call ends. */
  readonly at: number;
  readonly #signal: AbortSignal | undefined;
  readonly #isGiven: boolean;

  constructor(clock: Clock, { signal, timeoutMs }: Wait, defaultMs?: number) {
    this.timeoutMs = timeoutMs ?? defaultMs ?? Infinity;
    if (typeof this.timeoutMs !== "number")
      throw new OptionError(
        `timeoutMs must be a number of milliseconds, but has the type ${typeof timeoutMs}.`,
      );
    this.at = clock.now() + this.timeoutMs;
    this.clock = clock;
    this.#signal = signal;
    this.#isGiven = (timeoutMs ?? defaultMs) !== undefined;
  }

  /** The signal and the remaining time, which may be 0. If the call has no `timeoutMs`, each step keeps its own default. */
  get left(): Wait {
    const signal = this.#signal;
    return this.#isGiven ? { signal, timeoutMs: Math.max(0, this.at - this.clock.now()) } : { signal };
  }

  /** Like `left`, for a step that needs a positive and finite time: at least 1 ms, and at most `maxMs`. */
  rest(maxMs: number = 2 ** 30): Wait {
    return { signal: this.#signal, timeoutMs: Math.max(1, Math.min(maxMs, this.at - this.clock.now())) };
  }

  /** The deadline of a step that may take at most `maxMs`. Throws the signal's reason. */
  step(maxMs: number): Deadline {
    this.#signal?.throwIfAborted();
    return new Deadline(this.clock, this.rest(maxMs));
  }

  /** Waits before the next try. If the time is over, throws a `TimeoutError` with this text. */
  async pause(text: string, mayCommit = false): Promise<void> {
    const now = this.clock.now();
    if (!(now < this.at)) throw new TimeoutError(text, { mayCommit });
    await sleepUntil(this.clock, Math.min(this.at, now + retryMs), this.#signal);
  }

  /** Waits for a step that has no time limit of its own. The step continues after a `TimeoutError` with this text. */
  race<T>(step: Promise<T>, text: string): Promise<T> {
    return raceUntil(this.clock, step, this.at, this.#signal, () => new TimeoutError(text));
  }
}
