/** For how long after an election the nodes' clocks can reveal downtime. The first entries may have waited for the leader. */
const revealingMs = 10_000;

/** How much downtime one clock of a cluster can reveal beyond the others, whose entries may have waited that long. */
const toleranceMs = 10_000;

export interface StoredDowntime {
  readonly totalMs: number;
  readonly term: number | undefined;
  readonly termBeganAt: number;
  readonly offsets: readonly (readonly [node: string, offset: number])[];
  readonly readings: readonly (readonly [node: string, totalMs: number])[];
}

/**
 * Measures how long log time has stood still since version 6 of the rules. That happens only between two terms. A clock that
 * moves at another time is merely being set. Each clock is compared only with itself, so the clocks need not agree. A machine
 * can restart with a wrong clock, so a long downtime needs a second clock if there is one.
 */
export class Downtime {
  totalMs = 0;
  #term: number | undefined;
  #termBeganAt = 0;
  /** How far each node's clock is ahead of log time plus `totalMs`. */
  #offsets: Map<string, number> = new Map();
  /** What `totalMs` is by the clock of each node that has written just after the last election. */
  #readings: Map<string, number> = new Map();

  /** Reads the clock in an entry. `isAlone`: no other node has a lease. In a log without terms, every entry can reveal downtime. */
  observe(node: string, wall: number, time: number, term: number | undefined, isAlone: () => boolean): void {
    if (term !== this.#term) [this.#term, this.#termBeganAt, this.#readings] = [term, time, new Map()];
    const ahead = Math.floor(wall - time);
    const known = this.#offsets.get(node);
    if (known === undefined || (term !== undefined && time > this.#termBeganAt + revealingMs)) {
      this.#offsets.set(node, ahead - this.totalMs);
      this.#readings.delete(node);
      return;
    }
    const reading = ahead - known;
    if (term !== undefined) this.#readings.set(node, reading);
    if (!this.isUnconfirmed(node) || (this.#readings.size === 1 && isAlone()))
      this.totalMs = Math.max(this.totalMs, reading);
  }

  /** Whether the node's last entry shows a long downtime that no other clock has shown. */
  isUnconfirmed(node: string): boolean {
    const reading = this.#readings.get(node);
    if (reading === undefined) return false;
    const others = [...this.#readings].flatMap(([id, totalMs]) => (id === node ? [] : totalMs));
    return reading > Math.max(this.totalMs, ...others) + toleranceMs;
  }

  stored(): StoredDowntime {
    const { totalMs } = this;
    const clocks = { offsets: [...this.#offsets], readings: [...this.#readings] };
    return { totalMs, term: this.#term, termBeganAt: this.#termBeganAt, ...clocks };
  }

  restore({ totalMs, term, termBeganAt, offsets, readings }: StoredDowntime): void {
    this.totalMs = totalMs;
    this.#term = term;
    this.#termBeganAt = termBeganAt;
    this.#offsets = new Map(offsets);
    this.#readings = new Map(readings);
  }
}
