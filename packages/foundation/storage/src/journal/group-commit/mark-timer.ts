import type { Cancel, Clock } from "@coterie/ports";

/** The minimum time between two marks. A mark costs a system call, and the next record states the same. */
const markEveryMs = 10;

/** Limits how often a journal writes marks. The first write after a pause gets its mark at once. */
export class MarkTimer {
  readonly #clock: Pick<Clock, "now" | "wake">;
  readonly #due: () => void;
  #nextAt = Number.NEGATIVE_INFINITY;
  #cancel: Cancel | undefined;

  /** `due` is called when a postponed mark may be written. */
  constructor(clock: Pick<Clock, "now" | "wake">, due: () => void) {
    this.#clock = clock;
    this.#due = due;
  }

  /** Calls `due` at once, or `markEveryMs` after the last call of `due`. */
  request(): void {
    if (this.#cancel !== undefined) return;
    if (this.#clock.now() >= this.#nextAt) this.#fire();
    else this.#cancel = this.#clock.wake(this.#nextAt, this.#fire);
  }

  readonly #fire = (): void => {
    this.#cancel = undefined;
    this.#nextAt = this.#clock.now() + markEveryMs;
    this.#due();
  };

  stop(): void {
    this.#cancel?.();
  }
}
