import type { Host } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";

/** How fast an allowance grows, and how much of it can be saved. */
export interface Rate {
  readonly perMs: number;
  readonly savingsMax: number;
}

/** Limits one kind of optional work, for all groups of a host together. */
export class Allowance {
  readonly #clock: Clock;
  readonly #rate: Rate;
  #balance: number;
  #countedAt: number;

  constructor(clock: Clock, rate: Rate) {
    this.#clock = clock;
    this.#rate = rate;
    this.#balance = rate.savingsMax;
    this.#countedAt = clock.now();
  }

  /** Negative after more was spent than was saved. */
  balance(): number {
    const { perMs, savingsMax } = this.#rate;
    const now = this.#clock.now();
    this.#balance = Math.min(savingsMax, this.#balance + Math.max(0, now - this.#countedAt) * perMs);
    this.#countedAt = now;
    return this.#balance;
  }

  /** Spends the amount, and returns how long the work must wait for those that have reserved before. */
  reserve(amount: number): number {
    const waitMs = Math.max(0, -this.balance() / this.#rate.perMs);
    this.spend(amount);
    return waitMs;
  }

  spend(amount: number): void {
    this.#balance -= amount;
  }
}

/** Each group has its own wrapper of the host, but all have the same source of random numbers. */
const byHost: WeakMap<Host["random"], Map<Rate, Allowance>> = new WeakMap();

export function allowanceOf({ clock, random }: Pick<Host, "clock" | "random">, rate: Rate): Allowance {
  const allowances = byHost.get(random) ?? new Map<Rate, Allowance>();
  const allowance = allowances.get(rate) ?? new Allowance(clock, rate);
  byHost.set(random, allowances.set(rate, allowance));
  return allowance;
}
