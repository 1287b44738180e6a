import { deleteOldest } from "@coterie/node-kit";
import type { HeldMessage } from "./delivery.ts";

/** The attempts of one worker that have succeeded, but whose acknowledgements the group has not counted. */
export class LateSuccesses<Body> {
  readonly #all: Map<number, HeldMessage<Body>> = new Map();
  readonly #countMax: number;

  /** A worker loses no more messages at a time than it can hold. */
  constructor(countMax: number) {
    this.#countMax = countMax;
  }

  /** A message that is known to be lost may come again before its acknowledgement has failed. */
  watch(message: HeldMessage<Body>, acknowledged: Promise<void>): void {
    if (message.isLost) this.#add(message);
    acknowledged.then(
      () => this.#all.delete(message.id),
      () => this.#add(message),
    );
  }

  #add(message: HeldMessage<Body>): void {
    // The next delivery restarts the stream, so its handler must write the chunks again.
    if (message.hasSucceeded && !message.hasWritten) this.#all.set(message.id, message);
    if (this.#all.size > this.#countMax) deleteOldest(this.#all);
  }

  /** Acknowledges a message whose work is done already, and returns whether it did. */
  complete(message: HeldMessage<Body>): boolean {
    const earlier = this.#all.get(message.id);
    if (earlier === undefined || !message.repeats(earlier)) return false;
    this.watch(message, message.acknowledgeFor(earlier));
    return true;
  }
}
