import type { Cancel, Clock } from "@coterie/ports";

/**
 * A wake-up that is later than this, in milliseconds, shows that this process was stalled. The alarm then lets the event loop
 * read its sockets before it rings. After a stall, timers run first, and a core would otherwise conclude that its peers were
 * silent.
 */
const stallMs = 20;

/** One wake-up of a driver, which can be moved. */
export class Alarm {
  readonly #clock: Clock;
  readonly #ring: (now: number) => void;
  #at = Number.POSITIVE_INFINITY;
  #cancel: Cancel | undefined;

  constructor(clock: Clock, ring: (now: number) => void) {
    this.#clock = clock;
    this.#ring = ring;
  }

  /** Infinity while the alarm is not set. */
  get at(): number {
    return this.#at;
  }

  set(at: number): void {
    this.#cancel?.();
    this.#at = at;
    this.#cancel = this.#clock.wake(at, () => this.#wake(false));
  }

  clear(): void {
    this.#cancel?.();
    this.#cancel = undefined;
    this.#at = Number.POSITIVE_INFINITY;
  }

  #wake(polled: boolean): void {
    const now = this.#clock.now();
    const late = now - this.#at > stallMs;
    if (late && !polled) {
      this.#cancel = this.#clock.wake(now, () => this.#wake(true));
      return;
    }
    this.#cancel = undefined;
    this.#at = Number.POSITIVE_INFINITY;
    this.#ring(now);
  }
}
