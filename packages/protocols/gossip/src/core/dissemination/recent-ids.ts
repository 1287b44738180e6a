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

  add(id: string): void {
    if (this.#ids.has(id)) return;
    if (this.#ids.size >= this.#max) deleteOldest(this.#ids);
    this.#ids.add(id);
  }
}
