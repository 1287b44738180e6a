interface Link<Value> {
  readonly id: number;
  readonly value: Value;
  older: Link<Value> | undefined;
  newer: Link<Value> | undefined;
}

/**
 * Values by id, in the order of their last use. A `Map` could keep this order with `delete` and `set`, but V8 then walks over the
 * deleted entries, so each use would cost time in proportion to the size of the map.
 */
export class UseOrder<Value> implements Iterable<[number, Value]> {
  readonly #links: Map<number, Link<Value>> = new Map();
  #oldest: Link<Value> | undefined;
  #newest: Link<Value> | undefined;

  constructor(entries: Iterable<readonly [number, Value]> = []) {
    for (const [id, value] of entries) this.add(id, value);
  }

  get size(): number {
    return this.#links.size;
  }

  /** The entry that was unused for the longest time. */
  get oldest(): { readonly id: number; readonly value: Value } | undefined {
    return this.#oldest;
  }

  get(id: number): Value | undefined {
    return this.#links.get(id)?.value;
  }

  add(id: number, value: Value): void {
    this.delete(id);
    const link = { id, value, older: undefined, newer: undefined };
    this.#links.set(id, link);
    this.#append(link);
  }

  /** Makes an existing entry the newest. */
  use(id: number): void {
    const link = this.#links.get(id)!;
    this.#unlink(link);
    this.#append(link);
  }

  delete(id: number): void {
    const link = this.#links.get(id);
    if (link === undefined) return;
    this.#links.delete(id);
    this.#unlink(link);
  }

  #append(link: Link<Value>): void {
    link.older = this.#newest;
    link.newer = undefined;
    if (this.#newest) this.#newest.newer = link;
    else this.#oldest = link;
    this.#newest = link;
  }

  #unlink({ older, newer }: Link<Value>): void {
    if (older) older.newer = newer;
    else this.#oldest = newer;
    if (newer) newer.older = older;
    else this.#newest = older;
  }

  /** Oldest first. */
  *[Symbol.iterator](): Iterator<[number, Value]> {
    for (let link = this.#oldest; link; link = link.newer) yield [link.id, link.value];
  }
}
