import { AccessDeniedError, keepPolling, Link } from "@coterie/client-protocol/internal";
import { type Cancel, sleep } from "@coterie/host";
import { Batcher } from "@coterie/service-blocks/internal";
import { limits } from "../../core/limits.ts";
import { isDenial } from "../../errors.ts";
import { type NewsListener, NewsListeners, type NewsSource } from "../../node/history/outcomes.ts";
import type { GatewayLog, OutcomesPage } from "../protocol.ts";

const retryMs = 500;
/** The time between two questions whether the group has version 10. */
const askAgainMs = 10_000;

/** The news of all messages that a client awaits. They share one poll, which stays open between calls. */
export class RemoteOutcomes implements NewsSource {
  readonly upgrade: { isDone: boolean; request(): Promise<void> | undefined } = {
    isDone: false,
    request: () => this.#askForUpgrade(),
  };
  readonly #log: GatewayLog;
  readonly #closed: AbortSignal;
  readonly #listeners: NewsListeners = new NewsListeners();
  /** The messages that the gateway may not follow yet. */
  readonly #untold: Batcher<number> = new Batcher({
    take: (ids) => ids.splice(0, limits.stepMax),
    send: (ids) => this.#tell(ids),
  });
  #asking: Promise<void> | undefined;
  #asksAt: number = Number.NEGATIVE_INFINITY;
  #isPolling = false;
  #hasPollFailed = false;
  /** The highest id in any news. The news of such a message may have overtaken the answer to its put. */
  #highestId = 0;

  constructor(log: GatewayLog, closed: AbortSignal) {
    this.#log = log;
    this.#closed = closed;
    closed.addEventListener("abort", () => this.#listeners.fail(() => closed.reason));
  }

  #askForUpgrade(): Promise<void> | undefined {
    const { link } = this.#log;
    if (this.upgrade.isDone || !Link.supports(link, "outcomes") || link.clock.now() < this.#asksAt)
      return undefined;
    this.#asking ??= this.#call([], false)
      .catch(() => false)
      .then((isDone) => {
        this.upgrade.isDone = isDone;
        this.#asksAt = link.clock.now() + askAgainMs;
        this.#asking = undefined;
      });
    return this.#asking;
  }

  #call(ids: readonly number[], isBackground: boolean): Promise<boolean> {
    return this.#log.call("follow", { ids, seen: this.#log.seen }, { signal: this.#closed, isBackground });
  }

  follow(id: number, listener: NewsListener, wasPut: boolean): Cancel {
    const release = this.#log.link.hold();
    this.#listeners.add(id, listener);
    if (this.#closed.aborted) listener.onError(this.#closed.reason);
    else if (!wasPut || id <= this.#highestId) this.#untold.add(id);
    if (!this.#isPolling) this.#poll();
    return () => {
      this.#listeners.delete(id, listener);
      release();
    };
  }

  async #tell(all: readonly number[]): Promise<void> {
    for (;;) {
      const ids = all.filter((id) => this.#listeners.byId.has(id));
      try {
        return void (ids.length > 0 && (await this.#call(ids, true)));
      } catch {
        await sleep(this.#log.link.clock, retryMs, this.#closed).catch(() => {});
      }
    }
  }

  #poll(): void {
    this.#isPolling = true;
    const onError = (error: Error): never => {
      this.#hasPollFailed = true;
      if (isDenial(error)) this.#listeners.fail(() => error);
      throw error;
    };
    void keepPolling(this.#log.link, {
      signal: this.#closed,
      retryMs,
      poll: (options) => this.#log.call<OutcomesPage>("outcomes", null, options).catch(onError),
      take: (page) => this.#take(page),
    });
  }

  #take({ isNew, news, denied }: OutcomesPage): void {
    for (const one of news) {
      this.#highestId = Math.max(this.#highestId, one.id);
      this.#listeners.tell(one);
    }
    this.#highestId = Math.max(this.#highestId, ...denied);
    this.#listeners.fail(mayNotRead, denied);
    if (isNew || this.#hasPollFailed) for (const id of this.#listeners.byId.keys()) this.#untold.add(id);
    this.#hasPollFailed = false;
  }
}

const mayNotRead = (): Error =>
  new AccessDeniedError(
    "The client's token does not allow reading the queue of this message. Give the token the scope queues:read for that queue.",
  );
