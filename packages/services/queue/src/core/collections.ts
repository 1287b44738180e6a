import { limits } from "./limits.ts";
import { byKey, type Keyed, type Message, type Order } from "./message.ts";
import { type Tree, tree } from "./tree.ts";

/** Work that may pause after each message, because a message on disk takes long to read. No other command comes in between. */
export type Steps<Result = void> = Generator<void, Result>;

/** A sorted map. It must not change while a loop reads it. */
export interface Sorted<Key, Value = undefined> {
  readonly size: number;
  get(key: Key): Value | undefined;
  has(key: Key): boolean;
  /** Returns whether the key is new. */
  set(key: Key, value: Value): boolean;
  delete(key: Key): boolean;
  clear(): void;
  minKey(): Key | undefined;
  /** Begins at `from`, or at the next higher key. */
  keys(from?: Key): Iterable<Key>;
  values(): Iterable<Value>;
}

/**
 * A key of the history's index. Its value has a bit for each of 32 consecutive ids. Messages end roughly in the order of their ids,
 * so most of them share an entry.
 */
export interface Posting {
  readonly term: string;
  /** Which 32 ids. The highest ids have the lowest rank. */
  readonly rank: number;
  /** The block with the records; 0: the messages are still queued. */
  readonly block: number;
}

export function byPosting(a: Posting, b: Posting): number {
  if (a.term !== b.term) return a.term < b.term ? -1 : 1;
  return a.rank - b.rank || a.block - b.block;
}

/** The collections at one moment. Call the first two methods before the state changes, and use their results at any time. */
export interface View {
  entriesOf<Key, Value>(collection: Sorted<Key, Value>): Iterable<readonly [Key, Value]>;
  lookupOf<Key, Value>(collection: Sorted<Key, Value>): (key: Key) => Value | undefined;
  close(): void;
}

/**
 * Makes the parts of the state that grow with the backlog. They behave the same in memory and on disk, except that a message
 * from the disk may be a new object each time. On disk, a collection has the entries that were stored under its name.
 */
export interface Collections {
  /** The messages by their numbers. Called once. */
  messages(): Sorted<number, Message>;
  /** Some of these messages. A message must not be added twice. */
  index(name: string, order: Order): Sorted<Message>;
  numbers(name: string): Sorted<number>;
  keyed(name: string): Sorted<Keyed>;
  /** Texts, each with the number of a message. */
  names(name: string): Sorted<string, number>;
  /** The results of `shapeOf`, by the numbers of messages. */
  shapes(name: string): Sorted<number, string>;
  /** The bytes of the history. Called once. */
  blobs(): Sorted<number, Buffer>;
  /** The index of the history. Called once. */
  postings(): Sorted<Posting, number>;
  view(): View;
  /** Lets the disk take over what is in memory. Commands call this while they go through many messages. */
  makeRoom(): void;
  /** Must be called if an index may keep a record of this message that is not the one in `messages`. */
  keepStale(id: number): void;
}

/**
 * Reads an index in pages of at most `limits.stepMax` messages. The index may change between two pages. Each page begins after
 * the last message of the page before.
 */
export function* pagesOf(index: Sorted<Message>): Iterable<readonly Message[]> {
  for (let from: Message | undefined; ;) {
    const page: Message[] = [];
    let bytes = 0;
    for (const message of index.keys(from)) {
      bytes += message.body.length;
      if (page.push(message) === limits.stepMax || bytes >= limits.pageBytes) break;
    }
    const last = page.at(-1);
    if (last === undefined) return;
    yield page;
    // Each index is sorted by id last.
    from = { ...last, id: last.id + 1 };
  }
}

export const byNumber = (a: number, b: number): number => a - b;
export const byText = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0);

function cloneOf<Key, Value>(collection: Sorted<Key, Value>): Tree<Key, Value> {
  return (collection as Tree<Key, Value>).clone();
}

export const inMemory: Collections = {
  messages: () => tree(byNumber),
  index: (_, { compare }) => tree(compare),
  numbers: () => tree(byNumber),
  keyed: () => tree(byKey),
  names: () => tree(byText),
  shapes: () => tree(byNumber),
  blobs: () => tree(byNumber),
  postings: () => tree(byPosting),
  view: () => ({
    entriesOf: (collection) => cloneOf(collection).entries(),
    lookupOf(collection) {
      const clone = cloneOf(collection);
      return (key) => clone.get(key);
    },
    close() {},
  }),
  makeRoom() {},
  keepStale() {},
};
