/** Measures how long syncs take. Several may be in progress at a time. Without a clock, syncs are only counted. */
export class SyncTimes {
  readonly #now: (() => number) | undefined;
  #count = 0;
  #totalMs = 0;
  #longestMs = 0;
  #lastMs = 0;
  /** When the syncs in progress began, oldest first. */
  readonly #begun: number[] = [];

  constructor(now: (() => number) | undefined) {
    this.#now = now;
  }

  /** Returns the time to pass to `end`. */
  begin(): number {
    const begun = this.#now?.() ?? 0;
    this.#begun.push(begun);
    return begun;
  }

  end(begun: number, hasSucceeded: boolean): void {
    if (hasSucceeded) this.#count++;
    if (this.#begun.length === 1) this.#begun.pop();
    else this.#begun.splice(this.#begun.indexOf(begun), 1);
    this.#lastMs = (this.#now?.() ?? 0) - begun;
    this.#totalMs += this.#lastMs;
    this.#longestMs = Math.max(this.#longestMs, this.#lastMs);
  }

  metrics(): Readonly<Record<string, number>> {
    const syncs = this.#count;
    if (this.#now === undefined) return { syncs };
    const [oldest] = this.#begun;
    const syncMsNow = oldest === undefined ? 0 : this.#now() - oldest;
    const syncMsMax = Math.max(this.#longestMs, syncMsNow);
    return { syncs, syncMsTotal: this.#totalMs, syncMsMax, syncMsLast: this.#lastMs, syncMsNow };
  }
}
