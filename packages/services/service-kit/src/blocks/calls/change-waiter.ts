import type { Cancel, Clock } from "@coterie/ports";

/** Lets callers wait until the applied state has changed. */
export class ChangeWaiter {
  readonly #clock: Clock;
  #waiting: Set<() => void> = new Set();
  #count = 0;
  #error: Error | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The number of changes. Pass it to `next`, so that a change while the state is being read is not missed. */
  get count(): number {
    return this.#count;
  }

  get size(): number {
    return this.#waiting.size;
  }

  /** Call this whenever the state has changed. */
  onChange(): void {
    this.#count++;
    const waiting = this.#waiting;
    if (waiting.size === 0) return;
    this.#waiting = new Set();
    for (const wake of waiting) wake();
  }

  /** Call this when there will be no more changes. Wakes all callers. From now on, `check` throws this error. */
  stop(error: Error): void {
    this.#error ??= error;
    this.onChange();
  }

  /** Throws the error that was passed to `stop`, if `stop` was called. */
  check(): void {
    if (this.#error) throw this.#error;
  }

  /** Resolves at the next change after `seen`, at the deadline, or when a signal is aborted. */
  next(
    signals: readonly (AbortSignal | undefined)[] = [],
    deadline: number = Number.POSITIVE_INFINITY,
    seen: number = this.#count,
  ): Promise<void> {
    if (seen !== this.#count || signals.some((signal) => signal?.aborted)) return Promise.resolve();
    return new Promise((resolve) => {
      let cancel: Cancel = () => {};
      const wake = (): void => {
        this.#waiting.delete(wake);
        cancel();
        for (const signal of signals) signal?.removeEventListener("abort", wake);
        resolve();
      };
      this.#waiting.add(wake);
      if (deadline < Number.POSITIVE_INFINITY) cancel = this.#clock.wake(deadline, wake);
      for (const signal of signals) signal?.addEventListener("abort", wake, { once: true });
    });
  }
}
