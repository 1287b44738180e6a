import { type Message, sizeOf } from "../message.ts";
import { Tree } from "../tree.ts";

/** Messages in memory that can be taken by position or by `expiresAt`, which must be finite. */
export class TimedMessages<Item extends Message = Message> {
  readonly #byPosition = new Tree<Item, undefined>(undefined, byPosition);
  readonly #byTime = new Tree<Item, undefined>(undefined, byTime);
  /** The estimated memory that the messages take. */
  bytes = 0;

  get size(): number {
    return this.#byPosition.size;
  }

  get first(): Item | undefined {
    return this.#byPosition.minKey();
  }

  get last(): Item | undefined {
    return this.#byPosition.maxKey();
  }

  /** The message whose time comes first. */
  get earliest(): Item | undefined {
    return this.#byTime.minKey();
  }

  add(item: Item): void {
    this.#byPosition.set(item, undefined);
    this.#byTime.set(item, undefined);
    this.bytes += sizeOf(item);
  }

  remove(item: Item): Item {
    this.#byPosition.delete(item);
    this.#byTime.delete(item);
    this.bytes -= sizeOf(item);
    return item;
  }

  clear(): void {
    this.#byPosition.clear();
    this.#byTime.clear();
    this.bytes = 0;
  }

  /** A copy, ordered by position. */
  toArray(): Item[] {
    return this.#byPosition.keysArray();
  }
}

function byPosition(a: Message, b: Message): number {
  return a.position - b.position;
}

function byTime(a: Message, b: Message): number {
  return a.expiresAt - b.expiresAt || a.position - b.position;
}

/** The message that expires first; the older one if both expire at the same time. */
export function earlierOf(a: Message | undefined, b: Message | undefined): Message | undefined {
  return a === undefined || (b !== undefined && byTime(b, a) < 0) ? b : a;
}
