import type { Host } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";

/** How many values of the state the check of one query may cover. The least is always allowed. */
export const budgets = { least: 16, usual: 256, most: 65_536 } as const;

/** Checks take about this many values in a millisecond, and may take a hundredth of the time. */
const [valuesPerMs, share] = [20_000, 0.01];
const savingsMax = 8 * budgets.most;

/** Limits the time that a host spends on checking queries. */
export class Allowance {
  readonly #clock: Clock;
  #values = savingsMax;
  #countedAt: number;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#countedAt = clock.now();
  }

  /** One of `budgets`. */
  budget(): number {
    const now = this.#clock.now();
    this.#values = Math.min(
      savingsMax,
      this.#values + Math.max(0, now - this.#countedAt) * valuesPerMs * share,
    );
    this.#countedAt = now;
    if (this.#values > savingsMax / 2) return budgets.most;
    return this.#values > 0 ? budgets.usual : budgets.least;
  }

  spend(values: number): void {
    this.#values -= values;
  }

  /** For work of the user's code, whose size only the clock shows. */
  spendOn<Result>(work: () => Result): Result {
    const began = this.#clock.now();
    try {
      return work();
    } finally {
      this.spend(budgets.least + (this.#clock.now() - began) * valuesPerMs);
    }
  }
}

/** Each group has its own wrapper of the host, but all have the same source of random numbers. */
const byHost: WeakMap<Host["random"], Allowance> = new WeakMap();

export function allowanceOf({ clock, random }: Pick<Host, "clock" | "random">): Allowance {
  if (!byHost.has(random)) byHost.set(random, new Allowance(clock));
  return byHost.get(random)!;
}
