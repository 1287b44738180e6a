import type { Call, Caller } from "@coterie/service-kit/internal/gateway";
import { limits } from "../../core/limits.ts";
import { customIdOf, isSkippable, type Message, sizeOf } from "../../core/message.ts";
import type { QueueSettings } from "../../core/settings/settings.ts";
import type { Delivered } from "../../node/delivery/delivery.ts";
import type { Observer, QueuesNode } from "../../node/queues.ts";
import type { Cursor, News } from "../protocol.ts";
import { sessionOf } from "./client-commands.ts";

/** What has happened to a session since its client's last poll on this connection. */
interface Feed {
  readonly caller: Caller;
  after: number;
  readonly delivered: Message[];
  readonly overdue: News["overdue"][number][];
  readonly cancelled: News["overdue"][number][];
  readonly superseded: News["overdue"][number][];
  /** Ends the poll that waits. */
  wake: (() => void) | undefined;
}

/** An answer ends at this size, or at `limits.stepMax` messages. */
const answerBytes = 1_048_576;
/** The gateway drops a feed when this many overdue, cancelled or superseded deliveries wait, because its client does not poll. */
const overdueMax = 10_000;
const barrierMs = 10_000;

/**
 * Answers the polls for deliveries. The state says which messages a session holds, and deliveries are numbered, so any gateway
 * can begin a feed at the client's cursor. A feed only saves the search, and may be dropped at any time.
 */
export class Feeds implements Observer {
  readonly #node: QueuesNode;
  /** By session. */
  readonly #feeds: Map<number, Feed> = new Map();
  /** The sessions that each connection has polled for. */
  readonly #sessions: WeakMap<Caller, Set<number>> = new WeakMap();
  #closed: Error | undefined;

  constructor(node: QueuesNode) {
    this.#node = node;
  }

  onDelivered(message: Message): void {
    const feed = this.#feeds.get(message.session);
    if (feed === undefined || message.turn <= (feed.delivered.at(-1)?.turn ?? feed.after)) return;
    feed.delivered.push(message);
    feed.wake?.();
    // A client that settles messages without polling must not fill the node's memory.
    if (
      feed.delivered.length >
      limits.prefetchMax + this.#node.machine.state.sessions.get(message.session)!.held.size
    )
      this.#drop(message.session, feed.caller);
  }

  onOverdue(message: Message): void {
    this.#tell("overdue", message);
  }

  onCancelled(message: Message): void {
    this.#tell("cancelled", message);
  }

  onSuperseded(message: Message): void {
    this.#tell("superseded", message);
  }

  #tell(list: "overdue" | "cancelled" | "superseded", { session, id, attempt }: Message): void {
    const feed = this.#feeds.get(session);
    if (feed === undefined) return;
    if (feed[list].push({ id, attempt }) > overdueMax) this.#drop(session, feed.caller);
    feed.wake?.();
  }

  onRestored(): void {
    for (const [session, { caller }] of this.#feeds) this.#drop(session, caller);
  }

  onClosed(error: Error): void {
    this.#closed = error;
    this.onRestored();
  }

  #drop(session: number, caller: Caller): void {
    const feed = this.#feeds.get(session);
    if (feed?.caller !== caller) return;
    this.#feeds.delete(session);
    feed.wake?.();
  }

  /** Returns null if the session has ended. */
  async poll(cursor: Cursor, call: Call): Promise<News<Delivered> | null> {
    const { session, after } = cursor;
    const { caller, signal } = call;
    let feed = this.#feeds.get(session);
    if (feed?.caller !== caller || feed.after !== after || feed.wake) {
      await this.#node.log.barrier({ signal, timeoutMs: barrierMs });
      signal.throwIfAborted();
      const begun = this.#begin(cursor, caller);
      if (begun === undefined) return null;
      feed = begun.feed;
      if (after > 0) return { ...this.#take(feed), held: begun.held };
    }
    if (
      feed.delivered.length + feed.overdue.length + feed.cancelled.length + feed.superseded.length === 0 &&
      !this.#closed
    ) {
      const drop = (): void => this.#drop(session, caller);
      const { promise, resolve } = Promise.withResolvers<void>();
      feed.wake = resolve;
      signal.addEventListener("abort", drop);
      await promise;
      signal.removeEventListener("abort", drop);
      feed.wake = undefined;
    }
    if (this.#closed) throw this.#closed;
    // Without news, the client polls again, and gets a new feed.
    return this.#feeds.get(session) === feed
      ? this.#take(feed)
      : { after, delivered: [], settings: new Map(), overdue: [] };
  }

  /** Replaces the session's feed. Also returns the ids of the deliveries that the client has got. */
  #begin(
    { session, after }: Cursor,
    caller: Caller,
  ): { readonly feed: Feed; readonly held: number[] } | undefined {
    const { state } = this.#node.machine;
    const own = sessionOf(state, session, caller);
    // A client that is ahead of the group would skip deliveries. This happens if all disks were reverted to snapshots.
    if (own === undefined || after > state.turn) return undefined;
    this.#sessionsOf(caller).add(session);
    this.#drop(session, this.#feeds.get(session)?.caller ?? caller);
    caller.charge(own.held.size / 100);
    const all = Array.from(own.held, (id) => state.messages.get(id)!).sort((a, b) => a.turn - b.turn);
    const delivered = all.filter(({ turn }) => turn > after);
    const cancelled = all
      .filter(({ isCancelled }) => isCancelled)
      .map(({ id, attempt }) => ({ id, attempt }));
    const superseded = all.filter(isSkippable).map(({ id, attempt }) => ({ id, attempt }));
    const feed: Feed = { caller, after, delivered, cancelled, superseded, overdue: [], wake: undefined };
    this.#feeds.set(session, feed);
    return { feed, held: all.filter(({ turn }) => turn <= after).map(({ id }) => id) };
  }

  /** Also drops the connection's feeds whose sessions have ended, and arranges that the others end with the connection. */
  #sessionsOf(caller: Caller): Set<number> {
    const sessions = this.#sessions.get(caller) ?? new Set();
    if (!this.#sessions.has(caller))
      caller.closed.addEventListener("abort", () => {
        for (const session of sessions) this.#drop(session, caller);
      });
    this.#sessions.set(caller, sessions);
    for (const session of sessions) {
      if (this.#node.view.hasSession(session)) continue;
      sessions.delete(session);
      this.#drop(session, caller);
    }
    return sessions;
  }

  #take(feed: Feed): News<Delivered> {
    const { view, machine, watchers } = this.#node;
    const delivered: Delivered[] = [];
    const settings = new Map<string, QueueSettings>();
    let [count, bytes] = [0, 0];
    for (const message of feed.delivered) {
      if (count === limits.stepMax || bytes >= answerBytes) break;
      count++;
      feed.after = message.turn;
      if (view.holderOf(message.id, message.attempt) !== message.session) continue;
      bytes += sizeOf(message) + message.error.length;
      // The message may have been cancelled since its delivery.
      delivered.push(deliveredOf(watchers.markAwaited(machine.state.messages.get(message.id)!)));
      if (!settings.has(message.queue))
        settings.set(message.queue, sentSettings(view.settingsOf(message.queue)!));
    }
    feed.delivered.splice(0, count);
    return {
      after: feed.after,
      delivered,
      settings,
      overdue: feed.overdue.splice(0),
      ...(feed.cancelled.length > 0 && { cancelled: feed.cancelled.splice(0) }),
      ...(feed.superseded.length > 0 && { superseded: feed.superseded.splice(0) }),
    };
  }
}

/** Consumers do not need the subjects, which may be many. */
export function sentSettings({ subjects: _, forwards: __, ...settings }: QueueSettings): QueueSettings {
  return settings;
}

function deliveredOf(message: Message): Delivered {
  const { id, queue, body, priority, key, subject, availableAt, attempt, failures, lost, error } = message;
  const { session, consumer, turn, death, parent, children, putAt } = message;
  const { isCancelled, life, losses } = message;
  return {
    id,
    queue,
    body,
    priority,
    key,
    subject,
    death,
    parent,
    children,
    failures,
    lost,
    error,
    putAt,
    session,
    consumer,
    turn,
    attempt,
    availableAt,
    isCancelled,
    life: life && (life.awaitedBy === undefined ? {} : { awaitedBy: "" }),
    ...(customIdOf(message) && { putId: customIdOf(message) }),
    ...(message.attemptsMax > 0 && { attemptsMax: message.attemptsMax }),
    ...(losses && { losses: { count: losses.count } }),
    ...(message.declined && { declined: message.declined }),
  };
}
