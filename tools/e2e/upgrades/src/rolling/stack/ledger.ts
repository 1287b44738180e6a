// What the bank's callers were told, and what its consumer has read.
import assert from "node:assert/strict";

export const shards = 3;
export const firstBalance = 100;

export interface Change {
  /** The key of the order. */
  readonly order: string;
  readonly account: string;
  readonly amount: number;
}

/** An event of the feed. Each shard numbers its events from 1. */
export interface Booking extends Change {
  readonly number: number;
}

/** One change is a command, and two are a transfer. */
export interface Order {
  readonly key: string;
  readonly changes: readonly Change[];
}

export interface Outcome {
  readonly balance?: number;
  readonly refusal?: string;
}

const nameOf = ({ order, account, amount }: Change): string => `${order}: ${amount} for ${account}`;

export class Ledger {
  /** The orders that have an outcome, by their keys. */
  readonly orders = new Map<string, { readonly order: Order; readonly outcome: Outcome }>();
  readonly #feeds: Booking[][] = Array.from({ length: shards }, () => []);

  /** A repeat must have the first outcome. */
  answered(order: Order, outcome: Outcome): void {
    const first = this.orders.getOrInsert(order.key, { order, outcome });
    assert.deepEqual({ key: order.key, outcome }, { key: order.key, outcome: first.outcome });
  }

  consumed(shard: number, booking: Booking): void {
    const count = this.#feeds[shard]!.push(booking);
    assert.equal(booking.number, count, `Event ${count} of shard ${shard} has the number ${booking.number}.`);
  }

  get #applied(): Change[] {
    return [...this.orders.values()].flatMap(({ order, outcome }) => (outcome.refusal ? [] : order.changes));
  }

  balanceOf(account: string): number {
    const changes = this.#applied.filter((change) => change.account === account);
    return changes.reduce((sum, { amount }) => sum + amount, firstBalance);
  }

  /** Once all orders have an outcome, the feeds must have each applied change once, and no other. */
  assertConsumed(): void {
    assert.deepEqual(this.#feeds.flat().map(nameOf).sort(), this.#applied.map(nameOf).sort());
  }
}
