import { type Bytes, KeyIndex, type KeyIndexRoot, type SqliteFile } from "@coterie/service-kit/internal/disk";

/** The entries of one collection in the index: all keys with this prefix. */
export interface Range {
  readonly prefix: Bytes;
  size: number;
}

/** What the ranges need to continue after a restart. The field names are part of the file format. */
export interface RangesRoot {
  readonly index: KeyIndexRoot;
  readonly count: number;
  readonly byName: ReadonlyMap<string, Range>;
  readonly discarded: readonly Bytes[];
}

/** Most nodes are written once and read once. In a larger cache, they would only make the heap grow. */
export const indexCacheBytes: number = 2 ** 20;

/** Divides one `KeyIndex` among all collections. A collection has a range only while it has entries on disk. */
export class Ranges {
  readonly file: SqliteFile;
  readonly index: KeyIndex;
  /** How many entries were set or deleted since the last `flush`. */
  changes = 0;
  readonly #byName: Map<string, Range>;
  /** The prefixes of entries that are no longer used. */
  readonly #discarded: Bytes[];
  /** How many ranges there have been. A prefix is never used again. */
  #count: number;
  #size: number;

  constructor(file: SqliteFile, root: RangesRoot | undefined) {
    this.file = file;
    this.index = new KeyIndex(file, root?.index, indexCacheBytes);
    this.#byName = new Map(root?.byName);
    this.#discarded = [...(root?.discarded ?? [])];
    this.#count = root?.count ?? 0;
    this.#size = sizeOf(this.#byName);
  }

  /** The number of entries at the last `flush`. */
  get size(): number {
    return this.#size;
  }

  get(name: string): Range | undefined {
    return this.#byName.get(name);
  }

  create(name: string): Range {
    const digits = (this.#count++).toString(36);
    const range = { prefix: String.fromCharCode(digits.length) + digits, size: 0 };
    this.#byName.set(name, range);
    return range;
  }

  /** Takes no time, because `sweep` deletes the entries later. */
  discard(name: string): void {
    const { prefix, size } = this.#byName.get(name)!;
    this.#byName.delete(name);
    if (size > 0) this.#discarded.push(prefix);
  }

  get hasDiscarded(): boolean {
    return this.#discarded.length > 0;
  }

  /** Deletes up to `count` entries of a discarded range. */
  sweep(count: number): void {
    const prefix = this.#discarded.at(-1);
    if (prefix === undefined) return;
    const keys: Bytes[] = [];
    for (const [key] of entriesIn(this.index, prefix)) if (keys.push(key) === count) break;
    for (const key of keys) this.index.delete(key);
    this.changes += keys.length;
    if (keys.length < count) this.#discarded.pop();
  }

  /** Writes the index. The result is valid until the next change. */
  flush(): RangesRoot {
    this.changes = 0;
    this.#size = sizeOf(this.#byName);
    return {
      index: this.index.flush(),
      count: this.#count,
      byName: this.#byName,
      discarded: this.#discarded,
    };
  }
}

function sizeOf(ranges: ReadonlyMap<string, Range>): number {
  let sum = 0;
  for (const { size } of ranges.values()) sum += size;
  return sum;
}

/** The keys with this prefix, each with its number. */
export function* entriesIn(index: KeyIndex, prefix: Bytes, from: Bytes = prefix): Iterable<[Bytes, number]> {
  for (let at: Bytes | null = from; at?.startsWith(prefix);) {
    const { keys, numbers, next } = index.page(at);
    for (let i = 0; i < keys.length; i++) {
      if (!keys[i]!.startsWith(prefix)) return;
      yield [keys[i]!, numbers[i]!];
    }
    at = next;
  }
}
