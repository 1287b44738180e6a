/** An item to gossip. A later item with the same name replaces it. */
interface Broadcast<Item> {
  readonly name: string;
  readonly item: Item;
  readonly bytes: number;
}

/** The search for items that still fit into a packet skips at most this many larger ones per tier. */
const looksMax = 16;

/**
 * Items that are piggybacked on other messages, each a limited number of times (SWIM §4.1). Items that were sent least often go
 * first, and older items before newer ones, so that no item starves.
 */
export class BroadcastQueue<Item> {
  /** Items by how often they were sent. A Map keeps the order in which they were added. */
  readonly #tiers: Map<string, Broadcast<Item>>[] = [];
  readonly #times = new Map<string, number>();
  readonly #itemsMax: number;
  /** Total size of the items. */
  bytes = 0;
  /** Number of items removed because the queue was full. */
  dropped = 0;

  constructor(itemsMax: number) {
    this.#itemsMax = itemsMax;
  }

  get size(): number {
    return this.#times.size;
  }

  has(name: string): boolean {
    return this.#times.has(name);
  }

  /** Queues an item as if it had been sent `times` times. If the queue is full, the item sent most often is removed. */
  add(name: string, item: Item, bytes: number, times = 0): void {
    this.remove(name);
    if (this.size >= this.#itemsMax) this.dropMostSent();
    this.#put({ name, item, bytes }, times);
  }

  remove(name: string): void {
    const times = this.#times.get(name);
    if (times === undefined) return;
    this.bytes -= this.#tiers[times]!.get(name)!.bytes;
    this.#tiers[times]!.delete(name);
    this.#times.delete(name);
  }

  clear(): void {
    this.#tiers.length = 0;
    this.#times.clear();
    this.bytes = 0;
  }

  /** Returns up to `bytesMax` bytes of items. Each item is returned `transmitsMax` times in total. */
  take(bytesMax: number, transmitsMax: number): { readonly items: Item[]; readonly bytes: number } {
    const taken: { readonly broadcast: Broadcast<Item>; readonly times: number }[] = [];
    let bytes = 0;
    for (const [times, tier] of this.#tiers.entries()) {
      let looks = 0;
      for (const broadcast of tier.values()) {
        if (bytes + broadcast.bytes <= bytesMax) {
          bytes += broadcast.bytes;
          taken.push({ broadcast, times });
        } else if (++looks > looksMax) break;
      }
    }
    for (const { broadcast, times } of taken) this.#sent(broadcast, times, transmitsMax);
    return { items: taken.map(({ broadcast }) => broadcast.item), bytes };
  }

  #sent(broadcast: Broadcast<Item>, times: number, transmitsMax: number): void {
    this.remove(broadcast.name);
    if (times + 1 < transmitsMax) this.#put(broadcast, times + 1);
  }

  #put(broadcast: Broadcast<Item>, times: number): void {
    while (this.#tiers.length <= times) this.#tiers.push(new Map());
    this.#tiers[times]!.set(broadcast.name, broadcast);
    this.#times.set(broadcast.name, times);
    this.bytes += broadcast.bytes;
  }

  dropMostSent(): void {
    const first = this.#tiers
      .findLast(({ size }) => size > 0)
      ?.keys()
      .next().value;
    if (first === undefined) return;
    this.remove(first);
    this.dropped++;
  }
}
