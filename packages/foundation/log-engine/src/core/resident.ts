import type { Entry } from "../gen/log.ts";

/** The memory of dropped entries is freed once there are more than this many, and more of them than kept entries. */
const skippedMin = 64;

/**
 * The latest entries of a log, which are in memory. The cost of adding, dropping and truncating depends only on the number of
 * affected entries, not on the number of entries that stay.
 */
export class Resident {
  #entries: (Entry | undefined)[] = [];
  /** How many entries at the front were dropped. */
  #skipped = 0;

  get length(): number {
    return this.#entries.length - this.#skipped;
  }

  push(entry: Entry): void {
    this.#entries.push(entry);
  }

  /** The entry at position `at`, counted from the first entry that is kept. */
  at(at: number): Entry | undefined {
    return at < 0 ? undefined : this.#entries[this.#skipped + at];
  }

  /** The entries from `from` to `to`, without `to`. All of them must be kept. */
  slice(from: number, to: number): Entry[] {
    return this.#entries.slice(this.#skipped + from, this.#skipped + to) as Entry[];
  }

  truncate(length: number): void {
    this.#entries.length = this.#skipped + length;
  }

  dropFront(count: number): void {
    const skipped = this.#skipped + count;
    if (skipped > skippedMin && skipped > this.#entries.length - skipped) {
      this.#entries = this.#entries.slice(skipped);
      this.#skipped = 0;
    } else {
      this.#entries.fill(undefined, this.#skipped, skipped);
      this.#skipped = skipped;
    }
  }

  clear(): void {
    this.#entries = [];
    this.#skipped = 0;
  }
}
