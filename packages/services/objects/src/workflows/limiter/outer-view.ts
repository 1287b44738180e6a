import { runtimeOf } from "../../core/runtime.ts";
import type { RunObject } from "../state.ts";

interface Pair {
  readonly key: string;
  readonly value: string;
}

const pageSize = 32;

/**
 * Keys outside an object, as one call reads and changes them. The keys must be ASCII, and no other call in the same commit may
 * change them.
 */
export class OuterView {
  readonly #object: RunObject;
  readonly #read: Map<string, Promise<string | null>> = new Map();
  readonly #written: Map<string, string | null> = new Map();
  /** The unread part of each prefix, and the key at which its next page begins. */
  readonly #pages: Map<string, { entries: Pair[]; from: string | undefined }> = new Map();

  constructor(object: RunObject) {
    this.#object = object;
  }

  async get(key: string): Promise<string | null> {
    if (this.#written.has(key)) return this.#written.get(key)!;
    if (!this.#read.has(key)) this.#read.set(key, runtimeOf(this.#object).keys.read(key));
    return this.#read.get(key)!;
  }

  /** Null deletes the key. */
  set(key: string, value: string | null): void {
    this.#written.set(key, value);
    runtimeOf(this.#object).keys.write(key, value);
  }

  /** The first key with this prefix. */
  async first(prefix: string): Promise<Pair | undefined> {
    const page = this.#pages.get(prefix) ?? { entries: [], from: prefix };
    this.#pages.set(prefix, page);
    for (;;) {
      page.entries = page.entries.filter(({ key }) => !this.#written.has(key));
      if (page.entries.length > 0 || page.from === undefined) break;
      const { entries, rest } = await this.#object.objects.store.range(
        { prefix, from: page.from },
        { limit: pageSize },
      );
      page.entries = entries.map(({ key, value }) => ({ key, value }));
      page.from = rest === null ? undefined : `${entries.at(-1)!.key}\0`;
    }
    let [first] = page.entries;
    for (const [key, value] of this.#written)
      if (value !== null && key.startsWith(prefix) && !(first && first.key < key)) first = { key, value };
    return first;
  }
}
