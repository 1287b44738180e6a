/**
 * A queue with some of the methods of an array. An array's `shift` copies all items once there are more than about 16,000.
 */
export class Fifo<Item> {
  /** The oldest items, in reverse order. */
  #front: Item[] = [];
  #back: Item[] = [];

  get length(): number {
    return this.#front.length + this.#back.length;
  }

  get first(): Item | undefined {
    return this.#front.length > 0 ? this.#front.at(-1) : this.#back[0];
  }

  push(item: Item): void {
    this.#back.push(item);
  }

  unshift(item: Item): void {
    this.#front.push(item);
  }

  shift(): Item | undefined {
    if (this.#front.length === 0) [this.#front, this.#back] = [this.#back.reverse(), this.#front];
    return this.#front.pop();
  }

  [Symbol.iterator](): Iterator<Item> {
    return [...this.#front].reverse().concat(this.#back).values();
  }
}
