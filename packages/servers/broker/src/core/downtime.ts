/** For how long after an election the nodes' clocks can reveal downtime. The first entries may have waited for the leader. */
const revealingMs = 10_000;

export interface StoredDowntime {
  readonly totalMs: number;
  readonly term: number | undefined;
  readonly termBeganAt: number;
  readonly offsets: readonly (readonly [node: string, offset: number])[];
}

/**
 * Measures how long log time has stood still since version 6 of the rules. That happens only between two terms. A clock that
 * moves at another time is merely being set. Each clock is compared only with itself, so the clocks need not agree.
 */
export class Downtime {
  totalMs = 0;
  #term: number | undefined;
  #termBeganAt = 0;
  /** How far each node's clock is ahead of log time plus `totalMs`. */
  #offsets: Map<string, number> = new Map();

  /** Reads the clock in an entry. Returns whether `totalMs` has grown. In a log without terms, every entry can reveal downtime. */
  observe(node: string, wall: number, time: number, term: number | undefined): boolean {
    if (term !== this.#term) [this.#term, this.#termBeganAt] = [term, time];
    const offset = Math.floor(wall - time) - this.totalMs;
    const known = this.#offsets.get(node);
    if (known === undefined || (term !== undefined && time > this.#termBeganAt + revealingMs)) {
      this.#offsets.set(node, offset);
      return false;
    }
    this.totalMs += Math.max(0, offset - known);
    return offset > known;
  }

  stored(): StoredDowntime {
    const { totalMs } = this;
    return { totalMs, term: this.#term, termBeganAt: this.#termBeganAt, offsets: [...this.#offsets] };
  }

  restore({ totalMs, term, termBeganAt, offsets }: StoredDowntime): void {
    this.totalMs = totalMs;
    this.#term = term;
    this.#termBeganAt = termBeganAt;
    this.#offsets = new Map(offsets);
  }
}
