/** Knows the commands of a session that have certainly not taken effect. Any other command may have. */
export class Attempts {
  readonly #refusedMax: number;
  /** Commands with one running call, apart from which no call can take effect. */
  readonly #alone: Set<number> = new Set();
  /** The latest commands whose calls have all ended without an effect. */
  readonly #refused: Set<number> = new Set();

  constructor(refusedMax: number) {
    this.#refusedMax = refusedMax;
  }

  begin(sequence: number, isRetry: boolean): void {
    if (!isRetry || this.#refused.delete(sequence)) this.#alone.add(sequence);
    else this.#alone.delete(sequence);
  }

  /** Whether another call than the running one may take effect, or has taken effect. */
  hasOthers(sequence: number): boolean {
    return !this.#alone.has(sequence);
  }

  /** Notes that no call of the command can take effect. */
  refuse(sequence: number): void {
    this.#refused.add(sequence);
    if (this.#refused.size > this.#refusedMax) this.#refused.delete(this.#refused.values().next().value!);
  }

  end(sequence: number): void {
    this.#alone.delete(sequence);
  }
}
