import { oldestKey } from "@coterie/node-kit";

export interface ForwardedItem<Item> {
  readonly item: Item;
  /** Number of nodes that forwarded the item before this node. */
  readonly hops: number;
  /** Whether the item travels on its sender's own tree. */
  readonly onOwnTree?: boolean | undefined;
  /** Whether this copy leaves the tree as it is, even as a duplicate. */
  readonly keepsLinks?: boolean | undefined;
}

/** Recent items, kept for neighbours that request them. The total size is limited. */
export class ItemCache<Item> {
  readonly #bytesMax: number;
  readonly #bytesOf: (item: Item) => number;
  readonly #items: Map<string, { readonly carried: ForwardedItem<Item>; readonly at: number }> = new Map();
  bytes = 0;

  constructor(bytesMax: number, bytesOf: (item: Item) => number) {
    this.#bytesMax = bytesMax;
    this.#bytesOf = bytesOf;
  }

  get(id: string): ForwardedItem<Item> | undefined {
    return this.#items.get(id)?.carried;
  }

  /** The items that were added at or after a time, oldest first. */
  *since(time: number): Iterable<ForwardedItem<Item>> {
    for (const { carried, at } of this.#items.values()) if (at >= time) yield carried;
  }

  /** Adds an item, and evicts the oldest items if the cache is full. The newest item is always kept. */
  add(id: string, carried: ForwardedItem<Item>, now: number): void {
    if (this.#items.has(id)) return;
    this.#items.set(id, { carried, at: now });
    this.bytes += this.#bytesOf(carried.item);
    let oldest = oldestKey(this.#items)!;
    while (this.bytes > this.#bytesMax && oldest !== id) {
      this.bytes -= this.#bytesOf(this.get(oldest)!.item);
      this.#items.delete(oldest);
      oldest = oldestKey(this.#items)!;
    }
  }
}
