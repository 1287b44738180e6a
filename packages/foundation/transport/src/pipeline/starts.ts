import type { Cancel, Clock } from "@coterie/ports";

/**
 * Starts tasks in order, and lets the event loop run whenever they have kept it for `sliceMs`. Tasks that compute would
 * otherwise all run in one turn, during which the worker neither reads nor reports. Otherwise nothing runs between the starts
 * of one frame, because a handler may collect its tasks into a batch until the next microtask.
 */
export class Starts {
  readonly #clock: Clock;
  readonly #sliceMs: number;
  /** Set during a pause. */
  #waiting: (() => void)[] | undefined;
  #busyMs = 0;
  #cancelWake: Cancel | undefined;
  #isClosed = false;

  constructor(clock: Clock, sliceMs: number) {
    this.#clock = clock;
    this.#sliceMs = sliceMs;
  }

  add(start: () => void): void {
    if (this.#isClosed) return;
    if (this.#waiting !== undefined) {
      this.#waiting.push(start);
      return;
    }
    const startedAt = this.#clock.now();
    start();
    this.#busyMs += this.#clock.now() - startedAt;
    if (this.#busyMs >= this.#sliceMs) void this.#pause();
  }

  /** Drops the tasks that have not started. */
  close(): void {
    this.#isClosed = true;
    this.#cancelWake?.();
    this.#waiting = undefined;
  }

  async #pause(): Promise<void> {
    const waiting: (() => void)[] = [];
    this.#waiting = waiting;
    // Overdue timers run during the first wait, and their messages leave during the second.
    for (let i = 0; i < 2 && !this.#isClosed; i++)
      await new Promise<void>((resolve) => {
        this.#cancelWake = this.#clock.wake(this.#clock.now() + 1, resolve);
      });
    this.#waiting = undefined;
    this.#busyMs = 0;
    for (const start of waiting) this.add(start);
  }
}
