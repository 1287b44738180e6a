import type { Cancel, Clock } from "@coterie/ports";

/** How long to keep the event loop running. A reply usually arrives within this time, or takes much longer. */
const awakeMs = 1;
/** Limit of the number of messages that are sent without polling, after polling has failed repeatedly. */
const pauseMax = 512;

/**
 * Keeps the event loop running for a moment after each message, so that the next message is handled at once. Waking up a
 * sleeping process takes longer than most messages. But if the other process needs the same CPU core, polling only delays its
 * reply. So each failure doubles a pause in polling, and each success shortens the pause.
 */
export class BusyPolling implements Disposable {
  readonly #clock: Clock;
  #isWorthIt: boolean;
  #until = 0;
  #pause = 0;
  #pauseLeft = 0;
  #cancel: Cancel | undefined;

  /** `isWorthIt`: whether there is a CPU core for every process. */
  constructor(clock: Clock, isWorthIt: boolean) {
    this.#clock = clock;
    this.#isWorthIt = isWorthIt;
  }

  sent(): void {
    if (this.#pauseLeft > 0) this.#pauseLeft--;
    else this.#extend();
  }

  arrived(): void {
    if (this.#cancel === undefined) return;
    // A message that arrives later has waited until this process lost its CPU core.
    if (this.#clock.now() > this.#until) return;
    this.#pause = Math.max(0, this.#pause - 1);
    this.#extend();
  }

  #extend(): void {
    if (!this.#isWorthIt) return;
    this.#until = this.#clock.now() + awakeMs;
    if (this.#cancel === undefined) this.#turn();
  }

  readonly #turn = (): void => {
    const now = this.#clock.now();
    this.#cancel = now < this.#until ? this.#clock.wake(now, this.#turn) : undefined;
    if (this.#cancel !== undefined) return;
    this.#pause = Math.min(pauseMax, 2 * this.#pause + 1);
    this.#pauseLeft = this.#pause;
  };

  [Symbol.dispose](): void {
    this.#isWorthIt = false;
    this.#cancel?.();
  }
}
