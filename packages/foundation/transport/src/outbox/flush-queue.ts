import type { SendOptions } from "@coterie/ports";

/** A message with this very object as its options does not wait for the end of the turn, which may come after a lease's. */
export const atOnce: SendOptions = { urgent: true };

/** A link with messages to send at the end of the turn. */
export interface Flushable {
  flush(): void;
}

/** Flushes links at the end of a turn of the event loop, so that all messages of the turn are sent together. */
export class FlushQueue {
  #waiting: Flushable[] = [];

  /** The caller must add each link at most once per turn. */
  add(flushable: Flushable): void {
    // Browsers have no `setImmediate`.
    if (this.#waiting.push(flushable) === 1) (globalThis.setImmediate ?? setTimeout)(() => this.#end());
  }

  #end(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const flushable of waiting) flushable.flush();
  }
}
