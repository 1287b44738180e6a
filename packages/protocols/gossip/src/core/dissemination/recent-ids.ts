/** The last `max` ids that were added. Older ids are forgotten and count as new again. */
export class RecentIds {
  readonly #max: number;
  readonly #ids: Set<string> = new Set();

  constructor(max: number) {
    this.#max = max;
  }

  get size(): number {
    return this.#ids.size;
  }

  has(id: string): boolean {
    return this.#ids.has(id);
  }

  add(id: string): void {
    if (this.#ids.has(id)) return;
    const [oldest] = this.#ids;
    if (this.#ids.size >= this.#max && oldest !== undefined) this.#ids.delete(oldest);
    this.#ids.add(id);
  }
}
