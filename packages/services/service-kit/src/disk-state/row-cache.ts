/** Values by number, in two generations. When the first is full, it replaces the second. */
class Generations<Value> {
  readonly #bytesMax: number;
  young: Map<number, Value> = new Map();
  old: Map<number, Value> = new Map();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  add(id: number, value: Value, bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes > this.#bytesMax / 2) {
      [this.young, this.old] = [new Map(), this.young];
      this.#bytes = bytes;
    }
    this.young.set(id, value);
  }

  remove(id: number, bytes: number): void {
    if (this.young.delete(id)) this.#bytes -= bytes;
    this.old.delete(id);
  }
}

/** Once the cache has been full, it keeps only every so many new values for long. */
const admitsEvery = 16;
const recentBytesMax = 2 ** 20;

/**
 * Decoded rows by their number. With more data than fits, most rows are used only once. If each of them stayed for a while, the
 * garbage collector would move it to the old generation, and the heap would grow by several times the size of the cache. So most
 * new rows stay only briefly. A row that is used often soon gets a lasting place.
 */
export class RowCache<Value> {
  readonly #sizeOf: (value: Value) => number;
  readonly #lasting: Generations<Value>;
  readonly #recent: Generations<Value> = new Generations(recentBytesMax);
  #offered = 0;

  constructor(bytesMax: number, sizeOf: (value: Value) => number) {
    this.#lasting = new Generations(bytesMax);
    this.#sizeOf = sizeOf;
  }

  /** Does not count as a use, so that a long listing does not displace the rows that are used often. */
  peek(id: number): Value | undefined {
    const [lasting, recent] = [this.#lasting, this.#recent];
    return lasting.young.get(id) ?? lasting.old.get(id) ?? recent.young.get(id) ?? recent.old.get(id);
  }

  /** Notes a use of a row. If the row is cached, `value` must be the cached value. */
  use(id: number, value: Value): void {
    const [lasting, recent] = [this.#lasting, this.#recent];
    if (lasting.young.has(id)) return;
    if (lasting.old.size === 0 || lasting.old.has(id)) return lasting.add(id, value, this.#sizeOf(value));
    if (recent.young.has(id)) return;
    (++this.#offered % admitsEvery === 0 ? lasting : recent).add(id, value, this.#sizeOf(value));
  }

  /**
   * Adds a new row that callers will use instead of a former one. If the former row has a lasting place, the new row takes it
   * over, and the former row stays briefly. Otherwise each change of a row that is used often would push it out of the cache.
   */
  supersede(formerId: number, id: number, value: Value): void {
    const lasting = this.#lasting;
    const former = lasting.young.get(formerId) ?? lasting.old.get(formerId);
    if (former === undefined) return this.use(id, value);
    const bytes = this.#sizeOf(former);
    lasting.remove(formerId, bytes);
    this.#recent.add(formerId, former, bytes);
    lasting.add(id, value, this.#sizeOf(value));
  }

  delete(id: number): void {
    for (const { young, old } of [this.#lasting, this.#recent])
      for (const rows of [young, old]) rows.delete(id);
  }
}
