import { PART_BYTES } from "../wire/outbox.ts";

/** The updates that a room has sent, and that the server has not reported as stored. */
export class UnstoredUpdates {
  /** Whether each update is long, by its number. */
  readonly #isLong = new Map<number, boolean>();
  /** Joining again does not reset the numbers, because replies may be late. */
  #last = 0;
  #firstAfterJoin = 1;

  get isEmpty(): boolean {
    return this.#isLong.size === 0;
  }

  /** Whether the first update after `clear` is unstored. It has the changes that the server lacked at the join. */
  get hasFirst(): boolean {
    return this.#isLong.has(this.#firstAfterJoin);
  }

  /** Returns the number for an update. */
  add(update: Uint8Array): number {
    // The message's other fields also count towards the size at which it is sent in parts.
    this.#isLong.set(++this.#last, update.length > PART_BYTES - 32);
    return this.#last;
  }

  /** A reply also covers earlier updates, except long ones: the server may store a later short update first. */
  stored(number: number): void {
    for (const [earlier, isLong] of this.#isLong) {
      if (earlier > number) return;
      if (earlier === number || !isLong) this.#isLong.delete(earlier);
    }
  }

  clear(): void {
    this.#isLong.clear();
    this.#firstAfterJoin = this.#last + 1;
  }
}
