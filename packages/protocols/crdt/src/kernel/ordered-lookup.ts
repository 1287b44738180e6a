import type { Key } from "./codec.ts";

/** Maximum number of entries to skip before using a normal lookup. */
const SKIPS = 4;

/**
 * Looks up keys that are requested in ascending order. Decoded maps have the same order, so the requested entry is usually the
 * next one and no hash lookup is needed.
 */
export class OrderedLookup<K extends Key, V> {
  readonly #map: ReadonlyMap<K, V>;
  readonly #entries: Iterator<[K, V], undefined>;
  #next: [K, V] | undefined;

  constructor(map: ReadonlyMap<K, V>) {
    this.#map = map;
    this.#entries = map.entries();
    this.#next = this.#entries.next().value;
  }

  get(key: K): V | undefined {
    for (let skipped = 0; skipped < SKIPS && this.#next !== undefined && this.#next[0] < key; skipped++)
      this.#next = this.#entries.next().value;
    if (this.#next?.[0] !== key) return this.#map.get(key);
    const [, value] = this.#next;
    this.#next = this.#entries.next().value;
    return value;
  }
}
