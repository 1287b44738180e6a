import type { WriteTimes } from "../../replicated-log.ts";

const bounds: readonly number[] = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/** Measures how long the proposals of one member take. */
export class WriteTimer {
  readonly #counts: number[] = Array.from({ length: bounds.length + 1 }, () => 0);
  #sum = 0;

  get times(): WriteTimes {
    return { bounds: [...bounds], counts: [...this.#counts], sum: this.#sum };
  }

  add(ms: number): void {
    const seconds = ms / 1_000;
    let at = 0;
    while (at < bounds.length && seconds > bounds[at]!) at++;
    this.#counts[at]!++;
    this.#sum += seconds;
  }
}
