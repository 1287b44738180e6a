import { withoutContext } from "@coterie/node-kit";
import type { Pool } from "../../core/session.ts";
import { type ConcurrencyLimit, listenersOf } from "./concurrency-limit.ts";

export interface PoolMember {
  running(): number;
  /** How many running handlers the group does not count, because their deliveries or their consumer have ended. */
  uncounted(): number;
  /** Sends the pool's state to the group. */
  announce(): void;
  /** Starts the messages that wait in this process, as far as there are slots. */
  start(): void;
}

/**
 * The workers that share a limit. The group delivers a message only for a free slot, so the others stay in their queues. This
 * class tells the group how many slots it may fill, and keeps the limit while that number is on its way.
 */
export class WorkerPool {
  state: Pool;
  readonly #limit: ConcurrencyLimit;
  readonly #listeners: Set<() => void>;
  readonly #members: Set<PoolMember> = new Set();
  readonly #onChange = (): void => withoutContext(() => this.onFreed());

  /** Throws `OptionError`. */
  constructor(number: number, limit: ConcurrencyLimit) {
    this.#listeners = listenersOf(limit);
    this.#limit = limit;
    this.state = { number, slots: limit.concurrency, revision: 0 };
  }

  get hasSlot(): boolean {
    let running = 0;
    for (const member of this.#members) running += member.running();
    return running < this.#limit.concurrency;
  }

  join(member: PoolMember): void {
    this.recount();
    this.#members.add(member);
    this.#listeners.add(this.#onChange);
  }

  leave(member: PoolMember): void {
    this.#members.delete(member);
    if (this.#members.size === 0) this.#listeners.delete(this.#onChange);
    this.onFreed();
  }

  /** Must be called when a slot may have become free. */
  onFreed(): void {
    if (this.state.slots !== this.#limit.concurrency) this.recount();
    for (const member of this.#members) member.start();
  }

  /** Must be called when the group may have ceased to count a running handler. */
  recount(): void {
    let slots = this.#limit.concurrency;
    for (const member of this.#members) slots = Math.max(0, slots - member.uncounted());
    if (slots === this.state.slots) return;
    this.state = { ...this.state, slots, revision: this.state.revision + 1 };
    for (const member of this.#members) member.announce();
  }
}

/** The pools of one inbox. */
export class WorkerPools {
  readonly #pools: WeakMap<ConcurrencyLimit, WorkerPool> = new WeakMap();
  #last = 0;

  /** Throws `OptionError`. */
  of(limit: ConcurrencyLimit): WorkerPool {
    const pool = this.#pools.get(limit) ?? new WorkerPool(++this.#last, limit);
    this.#pools.set(limit, pool);
    return pool;
  }
}
