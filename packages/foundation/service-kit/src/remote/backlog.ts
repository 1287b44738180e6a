/** An item's place in a backlog. */
export interface Place<Item> {
  readonly item: Item;
  readonly deadline: number;
  /** The part of the item's cost that still waits. */
  cost: number;
  previous: Place<Item> | undefined;
  next: Place<Item> | undefined;
}

export interface BacklogOwner<Item> {
  /** The cost that has left the backlog, but is not done yet. */
  underWay(): number;
  /** Gets an item that is not in the backlog, because it would miss its deadline. */
  refuse(item: Item, neededMs: number): void;
}

/** A sample of the rate takes at least this long. It ends with some progress, so a stall spoils only one sample. */
const sampleMs = 200;
const samplesMax = 3;
/** The rate's margin of error. */
const tolerance = 1.25;
/** How long the backlog remembers its rate while it is empty, and that it has refused an item. */
const memoryMs = 2_000;

/** A queue that measures how fast it drains, and refuses the items that would miss their deadlines. */
export class Backlog<Item> {
  first: Place<Item> | undefined;
  /** The cost of all items. */
  cost = 0;
  readonly #owner: BacklogOwner<Item>;
  #last: Place<Item> | undefined;
  #samples: number[] = [];
  /** The cost per millisecond. Infinite while it is unknown. */
  #rate: number = Number.POSITIVE_INFINITY;
  #sampledAt = 0;
  #drained = 0;
  /** Whether the backlog was empty during the current sample, which then says nothing about the limit. */
  #wasEmpty = true;
  #measuredAt = 0;
  #refusedAt: number = Number.NEGATIVE_INFINITY;

  constructor(owner: BacklogOwner<Item>) {
    this.#owner = owner;
  }

  /** Returns undefined if it has refused the item. An empty backlog takes any item, so that it measures again. */
  add(item: Item, cost: number, deadline: number, now: number): Place<Item> | undefined {
    if (this.first === undefined) this.#begin(now);
    else {
      // In a lasting overload, all items would otherwise end just at their deadlines.
      const caution = now - this.#refusedAt < memoryMs ? 2 : 1;
      if (this.#isLate(caution * this.cost + cost, deadline, now))
        return void this.#refuse(item, this.cost + cost, now);
    }
    const place: Place<Item> = { item, deadline, cost, previous: this.#last, next: undefined };
    if (this.#last) this.#last.next = place;
    else this.first = place;
    this.#last = place;
    this.cost += cost;
    return place;
  }

  #begin(now: number): void {
    this.#wasEmpty = true;
    this.#sampledAt = now;
    if (this.#samples.length === 0 || now - this.#measuredAt < memoryMs) return;
    this.#samples = [];
    this.#rate = Number.POSITIVE_INFINITY;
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
    if (now - this.#sampledAt >= sampleMs) {
      if (!this.#wasEmpty) this.#measure(this.#drained / (now - this.#sampledAt), now);
      this.#wasEmpty = false;
      this.#sampledAt = now;
      this.#drained = 0;
    }
    this.#drained += cost;
  }

  #measure(sample: number, now: number): void {
    const earlier = this.#samples.slice(1 - samplesMax);
    this.#samples = [...earlier, sample];
    this.#measuredAt = now;
    // A rate that still grows, as at the start of a transfer, is no limit.
    const isKnown = this.#samples.length === samplesMax && sample <= tolerance * Math.max(...earlier);
    this.#rate = isKnown ? Math.max(...this.#samples) : Number.POSITIVE_INFINITY;
    if (isKnown) this.#refuseLate(now);
  }

  #refuseLate(now: number): void {
    let ahead = 0;
    for (let place = this.first; place; place = place.next)
      if (this.#isLate(ahead / tolerance + place.cost, place.deadline, now)) {
        this.remove(place);
        this.#refuse(place.item, ahead + place.cost, now);
      } else ahead += place.cost;
  }

  #neededMs(cost: number): number {
    return (cost + this.#owner.underWay()) / this.#rate;
  }

  #isLate(cost: number, deadline: number, now: number): boolean {
    return this.#neededMs(cost) > Math.max(0, deadline - now);
  }

  #refuse(item: Item, cost: number, now: number): void {
    this.#refusedAt = now;
    this.#owner.refuse(item, Math.round(this.#neededMs(cost)));
  }
}
