import type { Dot, ReplicaId } from "../replica.ts";
import type { VersionVector } from "../vector/version-vector.ts";

/** A message to broadcast. `stamp.get(from)` is its number among its sender's messages; the other entries are its causes. */
export interface CausalMessage<Payload> {
  readonly from: ReplicaId;
  readonly stamp: VersionVector;
  readonly payload: Payload;
}

/** A message that cannot be delivered yet. */
export interface PendingMessage<Payload> {
  readonly message: CausalMessage<Payload>;
  /** Its number among its sender's messages. */
  readonly counter: number;
  /** The number of stamp entries that have been checked, because their messages are delivered. */
  scanned: number;
}

/** Waiting messages, indexed by their own dot and by the dot that each of them waits for next. */
export class PendingMessages<Payload> {
  /** In order of arrival. */
  readonly #byDot = new Map<string, PendingMessage<Payload>>();
  readonly #awaiting = new Map<string, PendingMessage<Payload>[]>();

  get size(): number {
    return this.#byDot.size;
  }

  all(): PendingMessage<Payload>[] {
    return [...this.#byDot.values()];
  }

  find(from: ReplicaId, counter: number): PendingMessage<Payload> | undefined {
    return this.#byDot.get(keyOf(from, counter));
  }

  /** Adds a message that waits for `cause`. The message may already be in the collection, waiting for another cause. */
  hold(entry: PendingMessage<Payload>, cause: Dot): void {
    this.#byDot.set(keyOf(entry.message.from, entry.counter), entry);
    const key = keyOf(cause.id, cause.counter);
    const others = this.#awaiting.get(key);
    if (others === undefined) this.#awaiting.set(key, [entry]);
    else others.push(entry);
  }

  /** Returns the messages that wait for `cause`. They stay in the collection until removed. */
  release(cause: Dot): readonly PendingMessage<Payload>[] {
    const key = keyOf(cause.id, cause.counter);
    const entries = this.#awaiting.get(key) ?? [];
    this.#awaiting.delete(key);
    return entries;
  }

  remove({ message, counter }: PendingMessage<Payload>): void {
    this.#byDot.delete(keyOf(message.from, counter));
  }

  removeAll(): PendingMessage<Payload>[] {
    const entries = this.all();
    this.#byDot.clear();
    this.#awaiting.clear();
    return entries;
  }
}

/** A dot as the key of a map. */
function keyOf(id: ReplicaId, counter: number): string {
  return `${counter} ${id}`;
}
