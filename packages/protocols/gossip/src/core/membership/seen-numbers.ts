/** How many gaps between the numbers are kept. */
export const gapsMax = 4_096;

/** A set of whole numbers that are mostly consecutive. With too many gaps, the numbers of the lowest gap count as seen. */
export class SeenNumbers {
  /** In ascending order, with gaps between them. */
  readonly #runs: { first: number; last: number }[] = [];

  get greatest(): number {
    return this.#runs.at(-1)?.last ?? 0;
  }

  /** Returns whether the number is new. */
  add(number: number): boolean {
    const runs = this.#runs;
    const at = runs.findLastIndex(({ first }) => first <= number);
    if (at >= 0 && number <= runs[at]!.last) return false;
    runs.splice(at + 1, 0, { first: number, last: number });
    if (runs[at + 2]?.first === number + 1) this.#closeGapAfter(at + 1);
    if (runs[at]?.last === number - 1) this.#closeGapAfter(at);
    if (runs.length > gapsMax + 1) this.#closeGapAfter(0);
    return true;
  }

  #closeGapAfter(at: number): void {
    this.#runs[at]!.last = this.#runs.splice(at + 1, 1)[0]!.last;
  }
}
