import type { Codec, QueuedMessage, SendWatcher } from "@coterie/ports";
import { recordHeaderBytes } from "../wire/frame.ts";

/** A record in an outbox that its sender may take back. */
export class WatchedRecord implements QueuedMessage {
  readonly #watcher: SendWatcher;
  readonly #codec: Codec<unknown>;
  readonly #remove: (record: WatchedRecord) => void;
  /** Whether a connection has taken the record or a piece of it. */
  hasLeft = false;
  isWithdrawn = false;
  /** The backlog's note of where the record waits. */
  place: unknown;

  constructor(watcher: SendWatcher, codec: Codec<unknown>, remove: (record: WatchedRecord) => void) {
    this.#watcher = watcher;
    this.#codec = codec;
    this.#remove = remove;
  }

  /** Call this before the record at this position is copied or sent. */
  leave(frame: Uint8Array, at: number): void {
    this.hasLeft = true;
    this.#watcher.leaving?.(this.#codec, frame, at + recordHeaderBytes);
  }

  withdraw(): boolean {
    if (!this.isWithdrawn && !this.hasLeft) this.#remove(this);
    this.isWithdrawn = true;
    return !this.hasLeft;
  }
}
