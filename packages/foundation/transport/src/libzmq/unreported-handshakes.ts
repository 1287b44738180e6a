import type { Cancel, Clock } from "@coterie/ports";

const tickMs = 1_000;

/**
 * Notices handshakes that end without an event. libzmq reports each success, timeout and early close, but it drops a socket of
 * the wrong type silently, and its events do not name their connections. Every handshake ends within a time limit, so the
 * outcomes must catch up with the connections that were accepted before that time. The outcomes of later connections can hide
 * a gap until a quieter moment, but they cannot cause a false alarm.
 */
export class UnreportedHandshakes {
  readonly #clock: Clock;
  /** Ticks, and not a single timer, so that a process that was suspended first reads its events. */
  readonly #ticks: number;
  readonly #found: () => void;
  #accepted = 0;
  #ended = 0;
  #cancel: Cancel | undefined;

  /** Calls `found` at most once. */
  constructor(clock: Clock, handshakeMsMax: number, found: () => void) {
    this.#clock = clock;
    this.#ticks = Math.ceil(handshakeMsMax / tickMs) + 2;
    this.#found = found;
  }

  accepted(): void {
    this.#accepted++;
    if (this.#cancel === undefined) this.#expect(this.#accepted, this.#ticks);
  }

  /** A handshake has succeeded or failed. */
  ended(): void {
    this.#ended++;
  }

  stop(): void {
    this.#cancel?.();
    this.#cancel = () => {};
  }

  #expect(outcomes: number, ticksLeft: number): void {
    this.#cancel = this.#clock.wake(this.#clock.now() + tickMs, () => {
      if (this.#ended >= this.#accepted) this.#cancel = undefined;
      else if (this.#ended >= outcomes) this.#expect(this.#accepted, this.#ticks);
      else if (ticksLeft > 1) this.#expect(outcomes, ticksLeft - 1);
      else this.#found();
    });
  }
}
