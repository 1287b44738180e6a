import type { Operation } from "../suite.ts";

/** How many calls met the plan's faults. Faults that hit nothing, and those of the network's or disk's model, do not count. */
export interface Overlap {
  /** The calls that were made, and were open during a fault. */
  readonly calls: number;
  /** The plan's calls that were due during a fault, whether they were made or not. */
  readonly due: number;
}

/** Records when faults were in force, until the phase of faults ends. */
export class FaultTimes {
  readonly #spans: { readonly from: number; readonly to: number }[] = [];
  #endedAt = Number.POSITIVE_INFINITY;

  add(from: number, forMs: number): void {
    if (from < this.#endedAt) this.#spans.push({ from, to: from + forMs });
  }

  end(at: number): void {
    this.#endedAt = Math.min(this.#endedAt, at);
  }

  overlapOf(history: readonly Operation[], dueTimes: readonly number[]): Overlap {
    return {
      calls: history.filter(({ invokedAt, completedAt }) => this.#meets(invokedAt, completedAt)).length,
      due: dueTimes.filter((at) => this.#meets(at, at)).length,
    };
  }

  #meets(from: number, to = Number.POSITIVE_INFINITY): boolean {
    return from < this.#endedAt && this.#spans.some((span) => span.from <= to && from < span.to);
  }
}
