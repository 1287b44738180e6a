import { type Bytes, KeyIndex, type SqliteFile } from "@coterie/service-kit/internal/disk";
import {
  byNumber,
  byPosting,
  byText,
  type Collections,
  type Posting,
  type Sorted,
  type Steps,
  type View,
} from "../../core/collections.ts";
import { byKey, type Keyed, type Message, type Order } from "../../core/message.ts";
import { DiskBlobs, readBlob } from "./disk-blobs.ts";
import { DiskMessages } from "./disk-messages.ts";
import { DiskSorted, type Layout, type Shelf } from "./disk-sorted.ts";
import { readRecord } from "./message-rows.ts";
import { indexCacheBytes, Ranges, type RangesRoot } from "./ranges.ts";
import { lastNumberOf, textAt } from "./sort-keys.ts";

/** How much a member keeps in memory, and does at a time. Members may differ in this. */
export interface CacheSizes {
  /** Entries that are not on disk yet. A message has three or more. A commit writes them without a pause. */
  readonly unwrittenMax: number;
  /** The memory of the messages that are not on disk yet. */
  readonly unwrittenBytesMax: number;
  /** The memory of the messages that were read from the disk. */
  readonly cachedBytesMax: number;
  /** A long command lets the event loop turn after this time. */
  readonly stepMs: number;
}

export const cacheSizes: CacheSizes = {
  unwrittenMax: 4_096,
  unwrittenBytesMax: 4 * 2 ** 20,
  cachedBytesMax: 4 * 2 ** 20,
  stepMs: 5,
};

/** What the collections need to continue after a restart. The field names are part of the file format. */
export interface CollectionsRoot {
  readonly ranges: RangesRoot;
  /** The entries of each index that have their own record; see `keepStale`. */
  readonly stale: ReadonlyMap<string, readonly Message[]>;
}

/** One step of `tidy` writes this many entries, or about this many bytes of messages. */
const stepEntries = 128;
const stepBytes = 2 ** 20;
const largeFileEntries = 50_000;
/** A command may exceed `unwrittenMax` by this factor. */
const commandFactor = 8;
/** A parent is rewritten for each child, so a few large messages stay in memory. */
const largeMessagesMax = 4;

const nothing = (): undefined => undefined;

const numbersLayout: Layout<number, undefined> = {
  compare: byNumber,
  fieldsOf: (id) => [id],
  write: () => 0,
  keyOf: lastNumberOf,
  valueOf: nothing,
};

const keyedLayout: Layout<Keyed, undefined> = {
  compare: byKey,
  fieldsOf: ({ key, id }) => [key, id],
  write: () => 0,
  keyOf: (sortKey, from) => ({ key: textAt(sortKey, from), id: lastNumberOf(sortKey) }),
  valueOf: nothing,
};

const namesLayout: Layout<string, number> = {
  compare: byText,
  fieldsOf: (name) => [name],
  write: (_, id) => id,
  keyOf: textAt,
  valueOf: (_, id) => id,
};

/** A shape is a count and a hash of 32 bits, which fit into one number. */
const shapesLayout: Layout<number, string> = {
  ...numbersLayout,
  write(_, shape) {
    const [count, hash] = shape.split(".");
    return Number(count) * 2 ** 32 + Number.parseInt(hash!, 36);
  },
  valueOf: (_, number) => `${Math.floor(number / 2 ** 32)}.${(number % 2 ** 32).toString(36)}`,
};

const postingsLayout: Layout<Posting, number> = {
  compare: byPosting,
  fieldsOf: ({ term, rank, block }) => [term, rank, block],
  write: (_, bits) => bits,
  keyOf: (sortKey, from) => ({
    term: textAt(sortKey, from),
    rank: lastNumberOf(sortKey.slice(0, -8)),
    block: lastNumberOf(sortKey),
  }),
  valueOf: (_, bits) => bits,
};

/** The collections of a state in an SQLite file. A message that leaves before the next commit or `tidy` never reaches the file. */
export class DiskCollections implements Collections {
  readonly #shelf: Shelf;
  readonly #sizes: CacheSizes;
  readonly #messages: DiskMessages;
  readonly #blobs: DiskBlobs;
  /** The messages whose entries in indexes stay in memory, because a number alone would not lead to their records. */
  #staleIds: Set<number> = new Set();
  /** Such entries from the file, until their index is made. */
  readonly #stale: Map<string, readonly Message[]>;

  constructor(file: SqliteFile, root: CollectionsRoot | undefined, sizes: CacheSizes) {
    this.#shelf = { ranges: new Ranges(file, root?.ranges), unwritten: new Set(), count: 0 };
    this.#sizes = sizes;
    this.#messages = new DiskMessages(this.#shelf, sizes.cachedBytesMax);
    this.#blobs = new DiskBlobs(this.#shelf);
    this.#stale = new Map(root?.stale);
  }

  messages(): Sorted<number, Message> {
    return this.#messages;
  }

  index(name: string, { compare, fieldsOf }: Order): Sorted<Message> {
    const index = new DiskSorted<Message>(this.#shelf, name, {
      compare,
      fieldsOf,
      write: ({ id }) => id,
      keyOf: (_sortKey, _from, id) => this.#message(id),
      valueOf: nothing,
      isOnlyAdded: true,
      stays: ({ id }) => this.#staleIds.has(id),
    });
    for (const message of this.#stale.get(name) ?? []) {
      this.keepStale(message.id);
      index.set(message, undefined);
    }
    this.#stale.delete(name);
    return index;
  }

  #message(id: number): Message {
    const message = this.#messages.get(id);
    if (message === undefined) throw this.#shelf.ranges.file.damaged(`message ${id} is missing`);
    return message;
  }

  numbers(name: string): Sorted<number> {
    return new DiskSorted(this.#shelf, name, numbersLayout);
  }

  keyed(name: string): Sorted<Keyed> {
    return new DiskSorted(this.#shelf, name, keyedLayout);
  }

  names(name: string): Sorted<string, number> {
    return new DiskSorted(this.#shelf, name, namesLayout);
  }

  shapes(name: string): Sorted<number, string> {
    return new DiskSorted(this.#shelf, name, shapesLayout);
  }

  blobs(): Sorted<number, Buffer> {
    return this.#blobs;
  }

  postings(): Sorted<Posting, number> {
    return new DiskSorted(this.#shelf, "postings", postingsLayout);
  }

  keepStale(id: number): void {
    this.#staleIds.add(id);
  }

  /** All changes must be committed. */
  view(): View {
    const { ranges } = this.#shelf;
    const file = ranges.file.reader();
    const connection = { file, index: new KeyIndex(file, ranges.index.flush(), indexCacheBytes) };
    const onDisk = <Key, Value>(collection: Sorted<Key, Value>) => collection as DiskSorted<Key, Value>;
    return {
      entriesOf: (collection) => onDisk(collection).storedEntries(connection),
      lookupOf: (collection) => onDisk(collection).storedValue(connection),
      close: () => file.close(),
    };
  }

  #hasMoreEntries(factor: number): boolean {
    // Each stale message has a few entries that cannot be written.
    return this.#shelf.count > factor * this.#sizes.unwrittenMax + 4 * this.#staleIds.size;
  }

  get #hasMoreBytes(): boolean {
    const { unwrittenBytes, inMemory } = this.#messages;
    const { unwrittenBytesMax } = this.#sizes;
    if (this.#blobs.unwrittenBytes > unwrittenBytesMax) return true;
    return unwrittenBytes > unwrittenBytesMax && inMemory.size > largeMessagesMax;
  }

  /** Whether `tidy` should be called. */
  get isCrowded(): boolean {
    // In a large file, each entry may be on a page of its own, so a commit has time for fewer.
    return this.#hasMoreBytes || this.#hasMoreEntries(this.#shelf.ranges.size > largeFileEntries ? 1 / 8 : 1);
  }

  makeRoom(): void {
    // The indexes refer to the bodies too, so only writing everything frees them.
    if (this.#hasMoreBytes) for (const _ of this.tidy());
    else if (this.#hasMoreEntries(commandFactor)) this.tidy().next();
  }

  /** Moves all entries to the disk, in short steps. Queries may come between the steps, but commands must not. */
  *tidy(): Steps {
    let done = 0;
    for (const collection of this.#shelf.unwritten)
      for (let hasMore = true; hasMore;) {
        const countMax = Math.min(collection.countWithin?.(stepBytes) ?? stepEntries, stepEntries);
        const count = collection.write(countMax);
        hasMore = count === countMax;
        // Discarded entries leave at least as fast as new ones come.
        if (count > 0) this.#shelf.ranges.sweep(count);
        done += count;
        if (!hasMore && done < stepEntries) continue;
        done = 0;
        yield;
      }
  }

  get hasDiscarded(): boolean {
    return this.#shelf.ranges.hasDiscarded;
  }

  /** Deletes a few discarded entries. */
  sweep(): void {
    this.#shelf.ranges.sweep(stepEntries);
  }

  /** About how much the open transaction has changed. */
  get changedBytes(): number {
    return 128 * this.#shelf.ranges.changes + (this.#messages.writtenBytes + this.#blobs.writtenBytes) / 2;
  }

  /** Writes everything. The result is valid until the next change. */
  flush(): CollectionsRoot {
    for (const _ of this.tidy());
    const left = [...this.#shelf.unwritten] as unknown as DiskSorted<Message>[];
    const stale = new Map(left.map(({ name, inMemory }) => [name, inMemory.keysArray()]));
    this.#staleIds = new Set([...stale.values()].flat().map(({ id }) => id));
    this.#messages.writtenBytes = 0;
    this.#blobs.writtenBytes = 0;
    return { ranges: this.#shelf.ranges.flush(), stale };
  }

  /** Reads the index, all messages and the history from the disk, while commands are applied. Yields the number of bytes of each step. */
  *verify(): Iterable<number> {
    const { ranges } = this.#shelf;
    let bytes = 0;
    for (let from: Bytes | null = ""; from !== null;) {
      const { keys, numbers, next } = ranges.index.page(from, true);
      const prefix = ranges.get(this.#messages.name)?.prefix;
      const blobsPrefix = ranges.get(this.#blobs.name)?.prefix;
      for (const [i, key] of keys.entries()) {
        bytes += 20 + key.length;
        if (prefix && key.startsWith(prefix))
          bytes += readRecord(ranges.file, lastNumberOf(key), numbers[i]!).length;
        if (blobsPrefix && key.startsWith(blobsPrefix))
          bytes += readBlob(ranges.file, lastNumberOf(key), numbers[i]!).length;
      }
      from = next;
      if (bytes < 65_536 && from !== null) continue;
      yield bytes;
      bytes = 0;
    }
  }
}
