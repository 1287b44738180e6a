import type { Timeouts } from "./tendermint-core.ts";

/** Maximum additional timeout, in multiples of the proposal timeout. */
const additionalMax = 10;

/**
 * Timeouts that adapt to the duration of the last blocks. Each further round of a height has longer timeouts. The next height
 * keeps this additional time. Otherwise, every height in a slow group would repeat the failed rounds.
 */
export class AdaptiveTimeouts {
  readonly #base: Timeouts;
  #additionalMs = 0;

  constructor({ proposeTimeoutMs, voteTimeoutMs, roundTimeoutMs }: Timeouts) {
    this.#base = { proposeTimeoutMs, voteTimeoutMs, roundTimeoutMs };
  }

  get timeouts(): Timeouts {
    const { proposeTimeoutMs, voteTimeoutMs, roundTimeoutMs } = this.#base;
    return {
      proposeTimeoutMs: proposeTimeoutMs + this.#additionalMs,
      voteTimeoutMs: voteTimeoutMs + this.#additionalMs,
      roundTimeoutMs,
    };
  }

  /** Called when a block was decided, with its round and duration. */
  learn(round: number, tookMs: number): void {
    const { proposeTimeoutMs, roundTimeoutMs } = this.#base;
    if (tookMs < proposeTimeoutMs) this.#additionalMs = Math.floor(this.#additionalMs / 2);
    else if (round > 0)
      this.#additionalMs = Math.min(
        this.#additionalMs + round * roundTimeoutMs,
        additionalMax * proposeTimeoutMs,
      );
  }
}
