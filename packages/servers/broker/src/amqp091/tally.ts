/** A set of numbers, each of which can be in it several times. */
export class Tally {
  readonly #counts: Map<number, number> = new Map();

  has(number: number): boolean {
    return this.#counts.has(number);
  }

  add(number: number): void {
    this.#counts.set(number, (this.#counts.get(number) ?? 0) + 1);
  }

  /** Removes the number once. Returns false if it is missing. */
  take(number: number): boolean {
    const count = this.#counts.get(number) ?? 0;
    if (count > 1) this.#counts.set(number, count - 1);
    else this.#counts.delete(number);
    return count > 0;
  }
}
