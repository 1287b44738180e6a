/** The last few samples of a quantity. */
export class Recent {
  readonly #samples: number[];
  #next = 0;

  /** Missing samples count as 0. */
  constructor(length: number) {
    this.#samples = new Array<number>(length).fill(0);
  }

  add(sample: number): void {
    this.#samples[this.#next] = sample;
    this.#next = (this.#next + 1) % this.#samples.length;
  }

  get last(): number {
    return this.#samples.at(this.#next - 1)!;
  }

  /** The highest sample, after the `skipped` highest ones. */
  highest(skipped: number = 0): number {
    return [...this.#samples].sort((a, b) => b - a)[skipped]!;
  }

  get lowest(): number {
    return Math.min(...this.#samples);
  }
}
