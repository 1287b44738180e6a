import type { Bytes, KeyIndex, SqliteFile } from "@coterie/service-kit/internal/disk";
import type { Sorted } from "../../core/collections.ts";
import { type Tree, tree } from "../../core/tree.ts";
import { entriesIn, type Range, type Ranges } from "./ranges.ts";
import { sortKeyOf } from "./sort-keys.ts";

/** How an entry of a collection becomes an entry of the index, which has a sort key and a number. */
export interface Layout<Key, Value> {
  compare(a: Key, b: Key): number;
  fieldsOf(key: Key): readonly (number | string)[];
  /** Returns the number. */
  write(key: Key, value: Value): number;
  /** The fields begin at position `from` of the sort key. */
  keyOf(sortKey: Bytes, from: number, number: number): Key;
  valueOf(key: Key, number: number, file: SqliteFile): Value;
  /** Called when an entry has left the disk. */
  removed?(key: Key): void;
  /** Whether `set` gets only new keys, so that it need not look at the disk. */
  readonly isOnlyAdded?: boolean;
  /** Whether an entry must stay in memory. */
  stays?(key: Key): boolean;
}

/** What the collections of one file share. */
export interface Shelf {
  readonly ranges: Ranges;
  /** The collections that may have entries in memory. */
  readonly unwritten: Set<{ write(countMax: number): number; countWithin?(bytes: number): number }>;
  /** The number of these entries. */
  count: number;
}

/** A sorted map whose new entries are in memory until `write` moves them to the disk. An entry is never in both places. */
export class DiskSorted<Key, Value = undefined> implements Sorted<Key, Value> {
  readonly name: string;
  readonly inMemory: Tree<Key, Value>;
  readonly #shelf: Shelf;
  readonly #layout: Layout<Key, Value>;
  #range: Range | undefined;
  /** The first key on disk, if it is known. */
  #first: Key | undefined;

  constructor(shelf: Shelf, name: string, layout: Layout<Key, Value>) {
    this.name = name;
    this.inMemory = tree(layout.compare);
    this.#shelf = shelf;
    this.#layout = layout;
    this.#range = shelf.ranges.get(name);
  }

  get size(): number {
    return this.inMemory.size + (this.#range?.size ?? 0);
  }

  #sortKey({ prefix }: Range, key: Key): Bytes {
    return sortKeyOf(prefix, this.#layout.fieldsOf(key));
  }

  get(key: Key): Value | undefined {
    const value = this.inMemory.get(key);
    return value !== undefined || this.#range === undefined ? value : this.read(key);
  }

  /** Like `get`, for a key that is not in memory. */
  protected read(key: Key): Value | undefined {
    return this.storedValue(this.#shelf.ranges)(key);
  }

  has(key: Key): boolean {
    if (this.inMemory.has(key)) return true;
    return !!this.#range && this.#shelf.ranges.index.get(this.#sortKey(this.#range, key)) !== undefined;
  }

  set(key: Key, value: Value): boolean {
    if (!this.inMemory.set(key, value)) return false;
    if (this.inMemory.size === 1) this.#shelf.unwritten.add(this);
    this.#shelf.count++;
    return this.#layout.isOnlyAdded || !this.#deleteStored(key);
  }

  delete(key: Key): boolean {
    if (!this.inMemory.delete(key)) return this.#deleteStored(key);
    this.#shelf.count--;
    return true;
  }

  #deleteStored(key: Key): boolean {
    const range = this.#range;
    if (range === undefined) return false;
    const { ranges } = this.#shelf;
    const sortKey = this.#sortKey(range, key);
    if (ranges.index.get(sortKey) === undefined) return false;
    ranges.index.delete(sortKey);
    ranges.changes++;
    this.#layout.removed?.(key);
    if (this.#first !== undefined && this.#layout.compare(key, this.#first) === 0) this.#first = undefined;
    if (--range.size === 0) this.#discardRange();
    return true;
  }

  clear(): void {
    this.#shelf.count -= this.inMemory.size;
    this.inMemory.clear();
    if (this.#range) this.#discardRange();
  }

  #discardRange(): void {
    this.#shelf.ranges.discard(this.name);
    this.#range = undefined;
    this.#first = undefined;
  }

  minKey(): Key | undefined {
    const first = this.inMemory.minKey();
    if (this.#range === undefined) return first;
    if (this.#first === undefined) [this.#first] = this.#storedKeys(this.#range);
    return first !== undefined && this.#layout.compare(first, this.#first!) < 0 ? first : this.#first;
  }

  keys(from?: Key): Iterable<Key> {
    return this.#range === undefined ? this.inMemory.keys(from) : this.#merged(this.#range, from);
  }

  *#merged(range: Range, from: Key | undefined): Iterable<Key> {
    const others = this.inMemory.keys(from);
    let other = others.next();
    for (const key of this.#storedKeys(range, from)) {
      for (; !other.done && this.#layout.compare(other.value, key) < 0; other = others.next())
        yield other.value;
      yield key;
    }
    for (; !other.done; other = others.next()) yield other.value;
  }

  *#storedKeys(range: Range, from?: Key): Iterable<Key> {
    const { prefix } = range;
    const start = from === undefined ? prefix : this.#sortKey(range, from);
    for (const [sortKey, number] of entriesIn(this.#shelf.ranges.index, prefix, start))
      yield this.#layout.keyOf(sortKey, prefix.length, number);
  }

  *values(): Iterable<Value> {
    for (const key of this.keys()) yield this.get(key)!;
  }

  /** The entries that are on disk now. Reads them later from the given connection. */
  storedEntries({ index, file }: Connection): Iterable<readonly [Key, Value]> {
    const { keyOf, valueOf: readValue } = this.#layout;
    const prefix = this.#range?.prefix;
    return (function* () {
      if (prefix === undefined) return;
      for (const [sortKey, number] of entriesIn(index, prefix)) {
        const key = keyOf(sortKey, prefix.length, number);
        yield [key, readValue(key, number, file)] as const;
      }
    })();
  }

  /** Like `storedEntries`, for single keys. */
  storedValue({ index, file }: Connection): (key: Key) => Value | undefined {
    const range = this.#range;
    return (key) => {
      const number = range && index.get(this.#sortKey(range, key));
      return number === undefined ? undefined : this.#layout.valueOf(key, number, file);
    };
  }

  /** Moves up to `countMax` entries to the disk. Returns their number. */
  write(countMax: number): number {
    const { ranges } = this.#shelf;
    const written: Key[] = [];
    for (const [key, value] of this.inMemory.entries()) {
      if (this.#layout.stays?.(key)) continue;
      this.#range ??= ranges.create(this.name);
      ranges.index.set(this.#sortKey(this.#range, key), this.#layout.write(key, value), 0);
      this.#range.size++;
      if (written.push(key) === countMax) break;
    }
    if (written.length === this.inMemory.size) this.inMemory.clear();
    else for (const key of written) this.inMemory.delete(key);
    if (this.inMemory.size === 0) this.#shelf.unwritten.delete(this);
    this.#first = undefined;
    this.#shelf.count -= written.length;
    ranges.changes += written.length;
    return written.length;
  }
}

export interface Connection {
  readonly file: SqliteFile;
  readonly index: KeyIndex;
}
