import { deleteOldest } from "@coterie/node-kit";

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

  /** Returns the id that was forgotten to make room. */
  add(id: string): string | undefined {
    if (this.#ids.has(id)) return undefined;
    const forgotten = this.#ids.size >= this.#max ? deleteOldest(this.#ids) : undefined;
    this.#ids.add(id);
    return forgotten;
  }
}
