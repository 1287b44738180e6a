/** A binary heap. Items of which neither is before the other leave in no particular order, so `isBefore` should decide ties. */
export class Heap<Item> {
  #items: Item[] = [];
  readonly #isBefore: (a: Item, b: Item) => boolean;
  readonly #onPlaced: ((item: Item, place: number) => void) | undefined;

  /** `onPlaced` is told each new place of an item, for `removeAt`. */
  constructor(isBefore: (a: Item, b: Item) => boolean, onPlaced?: (item: Item, place: number) => void) {
    this.#isBefore = isBefore;
    this.#onPlaced = onPlaced;
  }

  get size(): number {
    return this.#items.length;
  }

  get first(): Item | undefined {
    return this.#items[0];
  }

  /** All items, by their place. */
  get items(): readonly Item[] {
    return this.#items;
  }

  /** O(log n). */
  push(item: Item): void {
    this.#put(item, this.#rise(item, this.#items.length));
  }

  /** Removes and returns the item at a place that exists. The first item is at 0. O(log n). */
  removeAt(place: number): Item {
    const removed = this.#items[place]!;
    const last = this.#items.pop()!;
    if (place < this.#items.length) this.#sink(last, this.#rise(last, place));
    return removed;
  }

  /** Removes all items that are not wanted. O(n). */
  keep(isWanted: (item: Item) => boolean): void {
    this.#items = this.#items.filter(isWanted);
    for (let place = this.#items.length - 1; place >= 0; place--) this.#sink(this.#items[place]!, place);
  }

  /** Moves the free place `from` up until the item is not before its parent, and returns it. */
  #rise(item: Item, from: number): number {
    let place = from;
    while (place > 0) {
      const parent = (place - 1) >> 1;
      if (!this.#isBefore(item, this.#items[parent]!)) break;
      this.#put(this.#items[parent]!, place);
      place = parent;
    }
    return place;
  }

  /** Puts the item into the free place `from` or further down, where no child is before it. */
  #sink(item: Item, from: number): void {
    const items = this.#items;
    let place = from;
    for (let child = 2 * place + 1; child < items.length; child = 2 * place + 1) {
      if (child + 1 < items.length && this.#isBefore(items[child + 1]!, items[child]!)) child++;
      if (!this.#isBefore(items[child]!, item)) break;
      this.#put(items[child]!, place);
      place = child;
    }
    this.#put(item, place);
  }

  #put(item: Item, place: number): void {
    this.#items[place] = item;
    this.#onPlaced?.(item, place);
  }
}
