import { DrainRate } from "@coterie/log-engine";

/** An item's place in a queue. */
export interface Place<Item> {
  readonly item: Item;
  readonly deadline: number;
  /** The part of the item's cost that still waits. */
  cost: number;
  previous: Place<Item> | undefined;
  next: Place<Item> | undefined;
}

export interface QueueOwner<Item> {
  /** The cost that has left the queue, but is not done yet. */
  underWay(): number;
  /** Set if room for more items may come only once in this time. */
  roundMs?(): number;
  /** Gets an item that is not in the queue, because it would miss its deadline. */
  refuse(item: Item, neededMs: number): void;
}

/** How often the queue looks for items that have become late. */
const reviewMs = 250;
/** The rate's margin of error. */
const tolerance = 1.25;
/** How long the queue counts as overloaded after it has refused an item. */
const memoryMs = 2_000;
/** An overload is heavy once the refused new items amount to this much time of work. */
const heavyMs = 2_000;
/** The share of its time for which an item may wait during a heavy overload. */
const heavyShares = { new: 0.1, waiting: 0.2 } as const;

/** A queue that measures how fast it drains, and refuses the items that would miss their deadlines. */
export class DeadlineQueue<Item> {
  first: Place<Item> | undefined;
  /** The cost of all items. */
  cost = 0;
  readonly #owner: QueueOwner<Item>;
  #last: Place<Item> | undefined;
  readonly #rate: DrainRate = new DrainRate();
  /** When an item last arrived at the empty queue. */
  #filledAt = 0;
  #measuredAt = 0;
  #reviewedAt = 0;
  #refusedAt: number = Number.NEGATIVE_INFINITY;
  /** The cost of the new items that this overload has refused. */
  #refusedCost = 0;
  /** The longest time that was not enough for one of them. Clearly more patient items may wait as usual. */
  #refusedTimeMs = 0;

  constructor(owner: QueueOwner<Item>) {
    this.#owner = owner;
  }

  /** How long the cost that is under way still needs. 0 while the rate is unknown. */
  get underWayMs(): number {
    return this.#neededMs(0);
  }

  /** Returns undefined if it has refused the item. An empty queue takes any item, so that it measures again. */
  add(item: Item, cost: number, deadline: number, now: number): Place<Item> | undefined {
    if (this.first === undefined) this.#begin(now);
    else {
      // In a lasting overload, all items would otherwise end just at their deadlines.
      const caution = now - this.#refusedAt < memoryMs ? 2 : 1;
      const isLate = this.#isLate(caution * this.cost + cost, deadline, now);
      if (isLate || this.#waitsTooLong(this.cost / heavyShares.new, deadline, now)) {
        this.#refuse(item, this.cost + cost, now);
        this.#refusedCost += cost;
        if (isLate) this.#refusedTimeMs = Math.max(this.#refusedTimeMs, deadline - now);
        return undefined;
      }
    }
    const place: Place<Item> = { item, deadline, cost, previous: this.#last, next: undefined };
    if (this.#last) this.#last.next = place;
    else this.first = place;
    this.#last = place;
    this.cost += cost;
    return place;
  }

  /** In a heavy overload, a long queue would leave its items no time for the rest of their way, and delay the recovery. */
  #waitsTooLong(cost: number, deadline: number, now: number): boolean {
    if (now - this.#refusedAt >= memoryMs || deadline - now > 1.5 * this.#refusedTimeMs) return false;
    return this.#refusedCost > heavyMs * this.#rate.perMs! && this.#isLate(cost, deadline, now);
  }

  #begin(now: number): void {
    this.#filledAt = this.#reviewedAt = now;
    // Outside an overload, separate short waits would add up to a rate that is far too low.
    if (now - this.#refusedAt > memoryMs) this.#rate.reset();
    else this.#rate.pause(this.#measuredAt);
  }

  remove({ previous, next, cost }: Place<Item>): void {
    if (previous) previous.next = next;
    else this.first = next;
    if (next) next.previous = previous;
    else this.#last = previous;
    this.cost -= cost;
  }

  /** Notes progress with the first item, and removes it if nothing of it is left. Other items may be refused. */
  drain(now: number, cost: number = this.first!.cost): void {
    const first = this.first!;
    first.cost -= cost;
    this.cost -= cost;
    if (first.cost === 0) this.remove(first);
    // What leaves without a wait says nothing about the limit.
    if (now === this.#filledAt) return;
    this.#rate.resume(this.#filledAt);
    this.#rate.add(cost, now, this.#owner.roundMs?.() ?? 0);
    this.#measuredAt = now;
    if (this.#rate.perMs !== undefined && now - this.#reviewedAt >= reviewMs) this.#refuseLate(now);
  }

  #refuseLate(now: number): void {
    this.#reviewedAt = now;
    let ahead = 0;
    for (let place = this.first; place; place = place.next)
      if (
        this.#isLate(ahead / tolerance + place.cost, place.deadline, now) ||
        this.#waitsTooLong(ahead / heavyShares.waiting, place.deadline, now)
      ) {
        this.remove(place);
        this.#refuse(place.item, ahead + place.cost, now);
      } else ahead += place.cost;
  }

  #neededMs(cost: number): number {
    return (cost + this.#owner.underWay()) / (this.#rate.perMs ?? Number.POSITIVE_INFINITY);
  }

  #isLate(cost: number, deadline: number, now: number): boolean {
    return this.#neededMs(cost) > Math.max(0, deadline - now);
  }

  #refuse(item: Item, cost: number, now: number): void {
    if (now - this.#refusedAt >= memoryMs) this.#refusedCost = this.#refusedTimeMs = 0;
    this.#refusedAt = now;
    this.#owner.refuse(item, Math.round(this.#neededMs(cost)));
  }
}
