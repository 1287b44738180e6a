import type { Cancel, Clock } from "@coterie/ports";

/**
 * The end of a lease by its holder's own clock. The group's lease begins when the group applies the renewal. For the holder, it
 * begins when the request is sent, and is shorter by the maximum clock drift. The holder's lease therefore always ends first.
 */
export class LeaseDeadline {
  readonly #clock: Clock;
  readonly #heldMs: number;
  readonly #lapsed: () => void;
  #until: number = Number.NEGATIVE_INFINITY;
  #cancel: Cancel = () => {};

  /** `clockDriftMax`: how far the rates of two clocks may differ, as a fraction. `lapsed` is called at the deadline. */
  constructor(clock: Clock, leaseMs: number, lapsed: () => void, clockDriftMax: number = 0.1) {
    this.#clock = clock;
    this.#heldMs = leaseMs * (1 - clockDriftMax);
    this.#lapsed = lapsed;
  }

  get until(): number {
    return this.#until;
  }

  /** While this is true, the group cannot have given the lease to another holder. */
  get isAlive(): boolean {
    return this.#clock.now() < this.#until;
  }

  /** Call this when the group has granted or renewed the lease. `askedAt` is when the request was sent. */
  extend(askedAt: number): void {
    const until = askedAt + this.#heldMs;
    if (until <= this.#until) return;
    this.#until = until;
    this.#cancel();
    this.#cancel = this.#clock.wake(until, this.#lapsed);
  }

  end(): void {
    this.#until = Number.NEGATIVE_INFINITY;
    this.#cancel();
  }

  /** Cancels the call of `lapsed`. */
  close(): void {
    this.#cancel();
  }
}
