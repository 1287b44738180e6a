const intervalMsMin = 250;
const intervalsMin = 3;
const intervalsMax = 4;
/** A rate that rises by more than this factor has not reached its limit yet. */
const risingFactor = 1.4;

/**
 * Measures how fast a backlog drains. It takes the best of the last intervals, so an election or a pause does not count.
 * @deprecated No queue uses it any longer.
 * @internal
 */
export class DrainRate {
  /** Cost per millisecond. Undefined while the limit is not known. */
  perMs: number | undefined;
  #rates: number[] = [];
  #since: number | undefined;
  #idleSince: number | undefined;
  #cost = 0;

  get isMeasuring(): boolean {
    return this.#since !== undefined;
  }

  /** Counts completed work. An interval lasts at least `roundMs`, because results may arrive only once per round trip. */
  add(cost: number, now: number, roundMs: number): void {
    this.#since ??= now;
    const ms = now - this.#since;
    if (ms >= Math.max(intervalMsMin, 0.9 * roundMs)) {
      const rate = this.#cost / ms;
      const isRising = this.perMs === undefined && rate > risingFactor * Math.max(...this.#rates);
      this.#rates = [...this.#rates.slice(1 - intervalsMax), rate];
      if (!isRising && this.#rates.length >= intervalsMin) this.perMs = Math.max(...this.#rates);
      this.#since = now;
      this.#cost = 0;
    }
    this.#cost += cost;
  }

  /** The time until `resume` does not count, because there is no work. */
  pause(now: number): void {
    if (this.#since !== undefined) this.#idleSince = now;
  }

  resume(now: number): void {
    if (this.#idleSince === undefined) return;
    this.#since! += now - this.#idleSince;
    this.#idleSince = undefined;
  }

  /** Without a backlog, completions show the demand and not the limit. */
  reset(): void {
    if (this.#since === undefined) return;
    this.perMs = this.#since = this.#idleSince = undefined;
    this.#rates = [];
    this.#cost = 0;
  }
}
