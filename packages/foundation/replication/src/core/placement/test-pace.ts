const pauseMsMin = 20_000;
const pauseMsMax = 320_000;
/** After this long, padding no longer shows in the measured rates. */
const settleMs = 6_000;

/** Keeps load tests rare while they find no better leader, because their padding takes bandwidth from the data. */
export class TestPace {
  #pauseMs = 0;
  #failedAt = Number.NEGATIVE_INFINITY;
  #failedSlowness = 0;
  #paddedAt = Number.NEGATIVE_INFINITY;

  /** `slowness` grows with the leader's round trips and falls with its rate. A sharp rise ends the pause. */
  allows(slowness: number, now: number): boolean {
    if (now < this.#paddedAt + settleMs) return false;
    return now >= this.#failedAt + this.#pauseMs || slowness > 3 * this.#failedSlowness;
  }

  /** Called when this node sends padding, for any leader. */
  padded(now: number): void {
    this.#paddedAt = now;
  }

  failed(slowness: number, now: number): void {
    const isRepeated = now < this.#failedAt + 2 * this.#pauseMs;
    this.#pauseMs = isRepeated ? Math.min(2 * this.#pauseMs, pauseMsMax) : pauseMsMin;
    this.#failedAt = now;
    this.#failedSlowness = slowness;
  }
}
