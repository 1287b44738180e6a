import type { Clock } from "@coterie/ports";

/** A handler often awaits values that are ready before it computes. That work belongs to its start, too. */
const microtasksPerStart = 4;
const ready = Promise.resolve();

interface Task {
  start(): void;
  isRunning(): boolean;
}

/**
 * Starts tasks in order, and lets the event loop run whenever they have kept it for `sliceMs`. Tasks that compute would
 * otherwise all run in one turn, during which the worker neither reads nor reports.
 */
export class Starts {
  readonly #clock: Clock;
  readonly #sliceMs: number;
  readonly #waiting: Task[] = [];
  #busyMs = 0;
  #isStarting = false;

  constructor(clock: Clock, sliceMs: number) {
    this.#clock = clock;
    this.#sliceMs = sliceMs;
  }

  add(task: Task): void {
    this.#waiting.push(task);
    if (!this.#isStarting) void this.#startAll();
  }

  async #startAll(): Promise<void> {
    this.#isStarting = true;
    // The other tasks of the frame arrive first, and share this loop.
    await ready;
    let startedAt = this.#clock.now();
    while (this.#waiting.length > 0)
      for (const task of this.#waiting.splice(0)) {
        task.start();
        for (let i = 0; i < microtasksPerStart && task.isRunning(); i++) await ready;
        const now = this.#clock.now();
        this.#busyMs += now - startedAt;
        startedAt = now;
        if (this.#busyMs < this.#sliceMs) continue;
        this.#busyMs = 0;
        // Overdue timers run during the first pause, and their messages leave during the second.
        await this.#pause();
        await this.#pause();
        startedAt = this.#clock.now();
      }
    this.#isStarting = false;
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => this.#clock.wake(this.#clock.now() + 1, resolve));
  }
}
