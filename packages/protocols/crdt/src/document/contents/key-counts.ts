// A record whose size was read keeps the names of its present keys, so that the next read checks only the keys that have changed.
import { getOrCreate } from "../../collections.ts";
import type { Entry } from "../entries/entry.ts";

/** Tells which keys of a record are present. */
export interface Presence {
  keysOf(record: Entry): string[];
  isThere(key: Entry): boolean;
}

/** With this number of changed keys, a count checks them without waiting for the next read. */
const CHANGED_MAX = 64;

class KeyCount {
  readonly #record: Entry;
  readonly #presence: Presence;
  readonly #present: Set<string>;
  readonly #changed = new Set<string>();

  constructor(record: Entry, presence: Presence) {
    this.#presence = presence;
    this.#record = record;
    this.#present = new Set(presence.keysOf(record));
  }

  get size(): number {
    this.#check();
    return this.#present.size;
  }

  note(key: string): void {
    if (this.#changed.size >= CHANGED_MAX) this.#check();
    this.#changed.add(key);
  }

  #check(): void {
    if (this.#changed.size === 0) return;
    for (const key of this.#changed)
      if (this.#presence.isThere(this.#record.under(key))) this.#present.add(key);
      else this.#present.delete(key);
    this.#changed.clear();
  }
}

/** Learns which keys of a record may have changed: its count, or the order of its `listOf`. */
interface Watcher {
  note(key: string): void;
}

/** The watchers of each document, by the context that all its entries share. */
const watchers = /* @__PURE__ */ new WeakMap<object, WeakMap<Entry, Watcher>>();

/** Tells a watcher of the record's changes, until `forgetCounts`. */
export function watchKeys<W extends Watcher>(record: Entry, watcher: W): W {
  getOrCreate(watchers, record.context, () => new WeakMap<Entry, Watcher>()).set(record, watcher);
  return watcher;
}

export function watcherOf(record: Entry): Watcher | undefined {
  return watchers.get(record.context)?.get(record);
}

/** The number of present keys. Visits all keys at the first call, and after `forgetCounts`. */
export function keyCountOf(record: Entry, presence: Presence): number {
  return ((watcherOf(record) as KeyCount | undefined) ?? watchKeys(record, new KeyCount(record, presence)))
    .size;
}

/** Call this for each change of a part: afterwards, or else right before it. */
export function noteChange(part: Entry): void {
  const ofDocument = watchers.get(part.context);
  if (ofDocument === undefined) return;
  for (let at = part.current(); at.above !== undefined; at = at.above)
    if (at.isKey) ofDocument.get(at.above)?.note(at.name as string);
}

/** Call this if any part of the document may have changed. */
export function forgetCounts(top: Entry): void {
  watchers.delete(top.context);
}
