import { RowCache } from "@coterie/service-kit/internal/disk";
import { byNumber } from "../../core/collections.ts";
import { tagBytesOf } from "../../core/history/life.ts";
import type { Message } from "../../core/message.ts";
import { DiskSorted, type Shelf } from "./disk-sorted.ts";
import { readMessage, removeMessage, writeMessage } from "./message-rows.ts";
import { lastNumberOf } from "./sort-keys.ts";

/** About the memory that a message takes. It does not depend on `limits`, unlike the size with which the message counts. */
const memoryOf = ({ body, children, error, life }: Message): number =>
  400 + body.length + error.length + (children?.bytes ?? 0) + tagBytesOf(life?.tags);

/** The messages by their numbers. Each has a row, and the index has the row's checksum. Held messages also stay in memory. */
export class DiskMessages extends DiskSorted<number, Message> {
  /** The memory of the messages that are not on disk. */
  unwrittenBytes = 0;
  /** The size of the rows that were written since the last commit. */
  writtenBytes = 0;
  /** The held messages that are on disk. */
  readonly #held: Map<number, Message> = new Map();
  /** Other messages that were read. */
  readonly #cache: RowCache<Message>;

  constructor(shelf: Shelf, cachedBytesMax: number) {
    const { file } = shelf.ranges;
    super(shelf, "messages", {
      compare: byNumber,
      fieldsOf: (id) => [id],
      write: (id, message) => {
        this.unwrittenBytes -= memoryOf(message);
        this.writtenBytes += memoryOf(message);
        if (message.session !== 0) this.#held.set(id, message);
        return writeMessage(file, message);
      },
      keyOf: lastNumberOf,
      valueOf: (id, checksum, from) => readMessage(from, id, checksum),
      removed: (id) => {
        removeMessage(file, id);
        this.#held.delete(id);
        this.#cache.delete(id);
      },
    });
    this.#cache = new RowCache(cachedBytesMax, memoryOf);
  }

  protected override read(id: number): Message | undefined {
    const message = this.#held.get(id) ?? this.#cache.peek(id) ?? super.read(id);
    if (message?.session) this.#held.set(id, message);
    else if (message) this.#cache.use(id, message);
    return message;
  }

  /** About how many of the messages in memory take this much of it; at least 1. */
  countWithin(bytes: number): number {
    return Math.max(1, Math.floor((bytes * this.inMemory.size) / (this.unwrittenBytes + 1)));
  }

  override set(id: number, message: Message): boolean {
    this.#uncount(id);
    this.unwrittenBytes += memoryOf(message);
    return super.set(id, message);
  }

  override delete(id: number): boolean {
    this.#uncount(id);
    return super.delete(id);
  }

  #uncount(id: number): void {
    const before = this.inMemory.get(id);
    if (before) this.unwrittenBytes -= memoryOf(before);
  }
}
