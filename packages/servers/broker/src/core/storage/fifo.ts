import { firstWhere } from "@coterie/state-machine";

/** A first-in, first-out queue with constant time per operation. */
export class Fifo<Item> {
  #items: Item[] = [];
  #at = 0;

  get size(): number {
    return this.#items.length - this.#at;
  }

  get first(): Item | undefined {
    return this.#items[this.#at];
  }

  at(index: number): Item | undefined {
    return this.#items[this.#at + index];
  }

  push(item: Item): void {
    this.#items.push(item);
  }

  shift(): Item | undefined {
    if (this.size === 0) return undefined;
    const item = this.#items[this.#at];
    this.#items[this.#at++] = undefined as Item;
    if (this.#at > 32 && this.#at * 2 > this.#items.length) {
      this.#items = this.#items.slice(this.#at);
      this.#at = 0;
    }
    return item;
  }

  /** Inserts an item before the first item for which `isAfter` returns true. Fast if the new item belongs at the end. */
  insert(item: Item, isAfter: (other: Item, item: Item) => boolean): void {
    const items = this.#items;
    if (this.size === 0 || !isAfter(items.at(-1)!, item)) return this.push(item);
    const place = firstWhere(this.#at, items.length, (at) => isAfter(items[at]!, item));
    items.splice(place, 0, item);
  }

  remove(item: Item): void {
    const at = this.#items.indexOf(item, this.#at);
    if (at >= 0) this.#items.splice(at, 1);
  }

  clear(): void {
    this.#items = [];
    this.#at = 0;
  }

  toArray(): Item[] {
    return this.#items.slice(this.#at);
  }
}
