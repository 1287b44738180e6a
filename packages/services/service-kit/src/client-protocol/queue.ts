/** First in, first out. `Array.shift` takes linear time on long arrays. */
export class Queue<Item> {
  #added: Item[] = [];
  #reversed: Item[] = [];

  get size(): number {
    return this.#added.length + this.#reversed.length;
  }

  add(item: Item): void {
    this.#added.push(item);
  }

  take(): Item | undefined {
    if (this.#reversed.length === 0 && this.#added.length <= 1) return this.#added.pop();
    if (this.#reversed.length === 0) [this.#reversed, this.#added] = [this.#added.reverse(), this.#reversed];
    return this.#reversed.pop();
  }
}
