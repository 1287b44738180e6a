/** Parameters of a phi accrual detector. Durations in milliseconds. */
export interface PhiOptions {
  /** Size of the window of intervals. */
  readonly samplesMax: number;
  /** The interval to assume until one has been measured. */
  readonly firstIntervalMs: number;
  /** Lower bound of the standard deviation. Without it, the first delay after very regular heartbeats looks like a failure. */
  readonly deviationMinMs: number;
  /** Added to the mean interval, to allow for pauses such as garbage collection. */
  readonly pauseMs: number;
}

/**
 * Estimates how likely it is that a node's heartbeats have stopped, based on how regular they were (Hayashibara et al., "The
 * phi accrual failure detector", 2004, §4). If intervals are normally distributed, a suspicion at phi 1 is wrong once in 10
 * times, at phi 8 once in 10^8.
 */
export class PhiAccrual {
  readonly #options: PhiOptions;
  readonly #samples: Float64Array;
  #next = 0;
  #count = 0;
  #sum = 0;
  #squares = 0;
  #last: number;

  /** `now` counts as the first heartbeat. */
  constructor(options: PhiOptions, now: number) {
    this.#options = options;
    this.#samples = new Float64Array(options.samplesMax);
    this.#last = now;
    // Until there are samples, the deviation is a quarter of the mean, as in Akka.
    const { firstIntervalMs } = options;
    this.#learn(firstIntervalMs * 0.75);
    this.#learn(firstIntervalMs * 1.25);
  }

  heartbeat(now: number): void {
    if (now <= this.#last) return;
    this.#learn(now - this.#last);
    this.#last = now;
  }

  /** Excludes the time that this process was stalled. */
  postpone(ms: number): void {
    this.#last += ms;
  }

  phi(now: number): number {
    return phiOf(now - this.#last, this.#mean, this.#deviation);
  }

  get #mean(): number {
    return this.#sum / this.#count + this.#options.pauseMs;
  }

  get #deviation(): number {
    const mean = this.#sum / this.#count;
    return Math.max(
      Math.sqrt(Math.max(0, this.#squares / this.#count - mean ** 2)),
      this.#options.deviationMinMs,
    );
  }

  #learn(interval: number): void {
    if (this.#count === this.#samples.length) {
      const oldest = this.#samples[this.#next]!;
      this.#sum -= oldest;
      this.#squares -= oldest ** 2;
    } else this.#count++;
    this.#samples[this.#next] = interval;
    this.#next = (this.#next + 1) % this.#samples.length;
    this.#sum += interval;
    this.#squares += interval ** 2;
  }
}

/** -log10 of the probability of a longer interval, by the logistic approximation of the normal tail. */
function phiOf(elapsed: number, mean: number, deviation: number): number {
  const y = (elapsed - mean) / deviation;
  const e = Math.exp(-y * (1.5976 + 0.070566 * y * y));
  return elapsed > mean ? -Math.log10(e / (1 + e)) : -Math.log10(1 - 1 / (1 + e));
}
