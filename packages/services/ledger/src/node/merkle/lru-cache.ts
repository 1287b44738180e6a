import { deleteOldest } from "@coterie/node-kit";

/** A cache that keeps the most recently used values. */
export class LruCache<Value> {
  readonly #max: number;
  readonly #values: Map<string, Promise<Value>> = new Map();

  constructor(max: number) {
    this.#max = max;
  }

  /** Returns the value of a key, and creates it if necessary. Failures are not cached. */
  get(key: string, make: () => Promise<Value>): Promise<Value> {
    const found = this.#values.get(key);
    const value = found ?? make();
    this.#values.delete(key);
    this.#values.set(key, value);
    if (found === undefined) value.catch(() => this.#values.delete(key));
    if (this.#values.size > this.#max) deleteOldest(this.#values);
    return value;
  }
}
