/** Several values for each key, in the order in which they were added. A key with one value, the usual case, needs no set. */
export class MultiMap<Value extends object> {
  readonly #values: Map<string, Value | Set<Value>> = new Map();

  get size(): number {
    return this.#values.size;
  }

  has(key: string): boolean {
    return this.#values.has(key);
  }

  get(key: string): Iterable<Value> {
    const found = this.#values.get(key);
    if (found === undefined) return [];
    return found instanceof Set ? found : [found];
  }

  add(key: string, value: Value): void {
    const found = this.#values.get(key);
    if (found instanceof Set) found.add(value);
    else this.#values.set(key, found === undefined ? value : new Set([found, value]));
  }

  delete(key: string, value: Value): void {
    const found = this.#values.get(key);
    if (found instanceof Set ? found.delete(value) && found.size === 0 : found === value)
      this.#values.delete(key);
  }

  clear(): void {
    this.#values.clear();
  }
}
