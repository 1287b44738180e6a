import { checkOptionNames } from "../arguments.ts";
import { CheckerOptionError } from "../errors.ts";

/** Limits of a check. When one is reached, the verdict is `unknown`. */
export interface Budget {
  /** Maximum number of search steps over all parts. Default 100,000,000, which takes some seconds. */
  readonly steps?: number | undefined;
  /** Maximum memory for visited search states over all parts. Default 512 MiB. */
  readonly memoBytesMax?: number | undefined;
  /** Time limit in the unit of `now`. Pass the clock to use, because this package reads none. */
  readonly time?: { readonly now: () => number; readonly limit: number } | undefined;
}

const STEPS = 100_000_000;
const MEMO_BYTES_MAX = 512 * 1024 * 1024;
// Number of steps between two reads of the clock: a few milliseconds of work.
const STEPS_PER_LOOK = 16_384;

/** Tracks how much of a budget is left. */
export class BudgetTracker {
  #steps: number;
  #memoBytes: number;
  readonly #now: () => number;
  readonly #deadline: number;

  constructor(budget: Budget) {
    checkOptionNames("budget", budget, ["steps", "memoBytesMax", "time"]);
    if (budget.time) checkOptionNames("budget.time", budget.time, ["now", "limit"]);
    const limit = budget.time?.limit ?? Number.POSITIVE_INFINITY;
    this.#steps = atLeastZero("steps", budget.steps ?? STEPS);
    this.#memoBytes = atLeastZero("memoBytesMax", budget.memoBytesMax ?? MEMO_BYTES_MAX);
    this.#now = budget.time?.now ?? (() => 0);
    this.#deadline = this.#now() + atLeastZero("time.limit", limit);
  }

  /** Returns how many of `steps` may run before the next call, or 0 if the budget is used up. */
  grant(steps: number): number {
    if (this.#steps <= 0 || this.#memoBytes < 0 || this.#now() >= this.#deadline) return 0;
    return Math.min(steps, STEPS_PER_LOOK, this.#steps);
  }

  spend(steps: number, memoBytes: number): void {
    this.#steps -= steps;
    this.#memoBytes -= memoBytes;
  }
}

function atLeastZero(name: string, value: number): number {
  if (!(value >= 0)) throw new CheckerOptionError(`budget.${name} must be at least 0, not ${value}`);
  return value;
}
