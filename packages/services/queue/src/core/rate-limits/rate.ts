/** The deliveries of one millisecond. */
export type RateEntry = readonly [time: number, count: number];

interface RateSettings {
  readonly rateMax?: number | undefined;
  readonly rateWindowMs?: number | undefined;
}

/** The latest `rateMax` deliveries of a queue. The next delivery must be at least a window later than the oldest of them. */
export class Rate {
  #entries: RateEntry[] = [];
  #count = 0;

  /** Oldest first. */
  get entries(): RateEntry[] {
    return [...this.#entries];
  }

  set entries(entries: readonly RateEntry[]) {
    this.#entries = [...entries];
    this.#count = entries.reduce((sum, [, count]) => sum + count, 0);
  }

  /** The log time from which the rate allows a delivery. */
  opensAt({ rateMax = Number.POSITIVE_INFINITY, rateWindowMs = 1_000 }: RateSettings): number {
    // There are more than `rateMax` entries only after `rateMax` was lowered.
    let excess = this.#count - rateMax;
    for (const [time, count] of this.#entries) {
      if (excess < 0) break;
      if (excess < count) return time + rateWindowMs;
      excess -= count;
    }
    return 0;
  }

  add(time: number, { rateMax, rateWindowMs = 1_000 }: RateSettings): void {
    if (!Number.isFinite(rateMax)) return;
    const entries = this.#entries;
    while (entries.length > 0 && entries[0]![0] + rateWindowMs <= time) this.#count -= entries.shift()![1];
    const earlier = entries.at(-1)?.[0] === time ? entries.pop()![1] : 0;
    entries.push([time, earlier + 1]);
    this.#count++;
  }

  /** Forgets one delivery of this time, if it still counts. */
  remove(time: number): void {
    const at = this.#entries.findLastIndex(([other]) => other <= time);
    const entry = this.#entries[at];
    if (entry?.[0] !== time) return;
    if (entry[1] > 1) this.#entries[at] = [time, entry[1] - 1];
    else this.#entries.splice(at, 1);
    this.#count--;
  }
}
