import type { Cancel } from "@coterie/ports";
import { keepPolling } from "@coterie/service-kit/internal/remote";
import type { Ending } from "../../core/commands.ts";
import type { QueueSettings } from "../../core/settings/settings.ts";
import type { Inbox } from "../../node/delivery/inbox.ts";
import type { InboxView } from "../../node/views.ts";
import { fromRow } from "../delivery-rows.ts";
import type { Cursor, GatewayLog, News } from "../protocol.ts";
import type { RemoteCatalog } from "./remote-catalog.ts";

const retryMs = 100;
/** The process keeps running for this long after its last consumer, and returns the messages that were on their way. */
const lingerMs = 100;

/** Fetches the deliveries to a client's session, and keeps the process running while it consumes. */
export class RemoteDeliveries implements InboxView {
  /** The gateway reports its own version, because a client applies no commands. */
  readonly supports = 0;
  /** Must be set before the first use. */
  inbox!: Inbox;
  readonly #log: GatewayLog;
  readonly #catalog: RemoteCatalog;
  /** The attempt of each delivery that has not ended, by the message's id. */
  readonly #held: Map<number, number> = new Map();
  readonly hold = (): Cancel => this.#log.link.hold();
  #session: number | undefined;
  #following: AbortController | undefined;
  #release: Cancel | undefined;
  #cancelLinger: Cancel | undefined;

  constructor(log: GatewayLog, catalog: RemoteCatalog) {
    this.#log = log;
    this.#catalog = catalog;
  }

  settingsOf(queue: string): QueueSettings | undefined {
    return this.#catalog.settingsOf(queue);
  }

  hasSession(): boolean {
    return true;
  }

  /** Renewals and deliveries use one connection, and a gateway answers a renewal only when it has applied it. */
  hasSeen(): boolean {
    return true;
  }

  holderOf(id: number, attempt: number): number {
    return this.#held.get(id) === attempt ? this.#session! : 0;
  }

  /** Must be called when the group has applied these endings. */
  onEnded(endings: readonly Pick<Ending, "id" | "attempt">[]): void {
    for (const { id, attempt } of endings) if (this.#held.get(id) === attempt) this.#held.delete(id);
  }

  /** Must be called before the client ends a session. */
  onClosing(session: number): void {
    if (session === this.#session) this.onSession(undefined);
  }

  onSession(session: number | undefined): void {
    if (session === this.#session) return;
    this.#session = session;
    this.#held.clear();
    this.#following?.abort();
    if (session === undefined) return;
    this.#following = new AbortController();
    let after = 0;
    void keepPolling(this.#log.link, {
      signal: this.#following.signal,
      retryMs,
      poll: (options) =>
        this.#log.call<News | null>("deliveries", { session, after } satisfies Cursor, options),
      take: (news, stop) => {
        if (news === null) {
          stop();
          return this.inbox.onEnded(session);
        }
        after = news.after;
        this.#take(news);
      },
    });
  }

  #take({ delivered, settings, overdue, held, cancelled = [], superseded = [] }: News): void {
    for (const [queue, its] of settings) this.#catalog.learn(queue, its);
    if (held) {
      const kept = new Set(held);
      for (const id of this.#held.keys()) if (!kept.has(id)) this.#held.delete(id);
      this.inbox.onRestored();
    }
    this.onEnded(overdue);
    for (const message of overdue) this.inbox.onOverdue(message);
    for (const message of delivered.map(fromRow)) {
      this.#held.set(message.id, message.attempt);
      this.inbox.onDelivered(message);
    }
    for (const message of cancelled) this.inbox.onCancelled(message);
    for (const message of superseded) this.inbox.onSuperseded(message);
  }

  onUse(isUsed: boolean): void {
    if (isUsed) {
      this.#release ??= this.hold();
      this.#cancelLinger?.();
      this.#cancelLinger = undefined;
    } else if (this.#release) this.#releaseLater();
  }

  #releaseLater(): void {
    const { clock } = this.#log.link;
    this.#cancelLinger ??= clock.wake(clock.now() + lingerMs, () => {
      this.#cancelLinger = undefined;
      if (this.inbox.acks.isIdle) this.close();
      else this.#releaseLater();
    });
  }

  /** Lets the process exit. */
  close(): void {
    this.#cancelLinger?.();
    this.#release?.();
    this.#cancelLinger = this.#release = undefined;
  }
}
