import type { Cancel, Clock, Wait } from "@coterie/ports";
import { ChangeWaiter } from "@coterie/service-kit/internal";
import { ifAvailable } from "@coterie/service-kit/internal/disk";
import type { MessageNews } from "../../core/history/life.ts";
import { hasNews } from "../../core/history/lookup.ts";
import { findNews } from "../../core/history/outcomes.ts";
import type { QueuesMachine } from "../../core/machine.ts";
import type { Message } from "../../core/message.ts";
import type { QueuesLog } from "../../options.ts";
import { type NewsListener, NewsListeners } from "./outcomes.ts";

/** Lets callers on this node wait for single messages. A command wakes only the callers whose messages it has changed. */
export class Watchers {
  readonly listeners: NewsListeners = new NewsListeners();
  readonly #machine: QueuesMachine;
  readonly #clock: Clock;
  readonly #byId: Map<number, { readonly changes: ChangeWaiter; callers: number }> = new Map();
  #closed: (() => Error) | undefined;
  /** The highest id that the state has had. No replay brings news of a later one. */
  #highestId: number;
  /** During a repair: the index that the state had reached, until it is there again. Otherwise 0. */
  #heldUntil = 0;
  #repair: Promise<void> | undefined;

  constructor(machine: QueuesMachine, clock: Clock) {
    this.#machine = machine;
    this.#clock = clock;
    this.#highestId = machine.state.lastId;
  }

  /** See `AwaitNews`. Throws the signal's reason. */
  async wait(
    id: number,
    length: number,
    { signal, timeoutMs = Number.POSITIVE_INFINITY }: Wait,
  ): Promise<void> {
    const deadline = this.#clock.now() + timeoutMs;
    const watched = this.#byId.get(id) ?? { changes: new ChangeWaiter(this.#clock), callers: 0 };
    this.#byId.set(id, watched);
    watched.callers++;
    try {
      for (;;) {
        signal?.throwIfAborted();
        if (this.#closed) throw this.#closed();
        if (this.#clock.now() >= deadline || ifAvailable(() => hasNews(this.#machine.state, id, length)))
          return;
        await watched.changes.next([signal], deadline);
      }
    } finally {
      if (--watched.callers === 0) this.#byId.delete(id);
    }
  }

  /** Tells the listener what the state knows now, and all later news. */
  follow(id: number, listener: NewsListener): Cancel {
    this.listeners.add(id, listener);
    if (this.#closed) this.listeners.fail(this.#closed);
    else this.#lookUp(id);
    return () => this.listeners.delete(id, listener);
  }

  /** Tells the consumer of a declined message whether a caller waits for it. */
  markAwaited(message: Message): Message {
    const { id, declined } = message;
    const isAwaited = declined && (this.#byId.has(id) || this.listeners.byId.has(id));
    return isAwaited ? { ...message, declined: { ...declined, isAwaited } } : message;
  }

  /** Undefined while the state is being repaired, and until it has applied its commands again. */
  newsOf(id: number): MessageNews | undefined {
    if (this.#heldUntil > 0 && id <= this.#highestId) return undefined;
    return ifAvailable(() => findNews(this.#machine.state, id));
  }

  #lookUp(id: number): void {
    // A node without a vote may get the result of a put before it has applied the command.
    const news = id <= this.#machine.state.lastId && this.newsOf(id);
    if (news) this.listeners.tell(news);
  }

  /** Must be called after each command. */
  onChange(index = 0): void {
    const { listeners } = this;
    const { state } = this.#machine;
    this.#highestId = Math.max(this.#highestId, state.lastId);
    const wasHeld = this.#heldUntil > 0;
    if (index < this.#heldUntil) return;
    this.#heldUntil = 0;
    if (this.#byId.size + listeners.byId.size === 0) return;
    for (const news of state.history.news) listeners.tell(news);
    for (const id of state.history.changed) {
      this.#byId.get(id)?.changes.onChange();
      // The message may have become a dead letter, or have left for another cluster.
      if (listeners.byId.has(id) && ifAvailable(() => hasNews(state, id, Number.POSITIVE_INFINITY)))
        this.#lookUp(id);
    }
    if (wasHeld) this.onRestored();
  }

  /** Must be called before `onRestored`. An older state may lack a message, or have a failure that was retried since. */
  holdDuringReplay(log: QueuesLog): void {
    // The log still has the position of the previous state.
    const { isRepairing, appliedIndex } = log.status();
    if (!isRepairing) return;
    this.#heldUntil = Math.max(this.#heldUntil, appliedIndex);
    // There may be no command to apply again. A read waits for the end of the repair.
    this.#repair ??= log
      .read({ type: "find", id: 0 }, { consistency: "stale", timeoutMs: Number.POSITIVE_INFINITY })
      .then(() => {
        this.#heldUntil = 0;
        this.onRestored();
      })
      // If the log is too busy, the next command ends the hold.
      .catch(() => {})
      .finally(() => {
        this.#repair = undefined;
      });
  }

  /** Must be called when the state was replaced. */
  onRestored(): void {
    for (const { changes } of this.#byId.values()) changes.onChange();
    for (const id of this.listeners.byId.keys()) this.#lookUp(id);
  }

  close(error: () => Error): void {
    this.#closed = error;
    this.listeners.fail(error);
    this.onRestored();
  }
}
