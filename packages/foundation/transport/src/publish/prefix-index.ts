/** Finds the items whose prefixes match a topic, with one lookup for each distinct length of the prefixes. */
export class PrefixIndex<Item> {
  readonly #items: Map<string, Set<Item>> = new Map();
  /** The number of prefixes of each length. */
  readonly #lengths: Map<number, number> = new Map();

  /** The prefixes that have items, oldest first. */
  prefixes(): string[] {
    return [...this.#items.keys()];
  }

  add(prefix: string, item: Item): void {
    const items = this.#items.get(prefix);
    if (items === undefined) {
      this.#items.set(prefix, new Set([item]));
      this.#count(prefix.length, 1);
    } else items.add(item);
  }

  delete(prefix: string, item: Item): void {
    const items = this.#items.get(prefix);
    if (!items?.delete(item) || items.size > 0) return;
    this.#items.delete(prefix);
    this.#count(prefix.length, -1);
  }

  /** Returns a new array, which has each item once. */
  matching(topic: string): Item[] {
    let found: Item[] = [];
    let matches = 0;
    for (const length of this.#lengths.keys()) {
      const items = length > topic.length ? undefined : this.#items.get(topic.slice(0, length));
      if (items !== undefined) found = matches++ === 0 ? [...items] : [...found, ...items];
    }
    return matches > 1 ? [...new Set(found)] : found;
  }

  #count(length: number, change: number): void {
    const count = (this.#lengths.get(length) ?? 0) + change;
    if (count > 0) this.#lengths.set(length, count);
    else this.#lengths.delete(length);
  }
}
