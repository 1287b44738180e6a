import { sleep } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { Batcher } from "@coterie/service-kit/internal";
import { AccessDeniedError, keepPolling } from "@coterie/service-kit/internal/remote";
import { limits } from "../../core/limits.ts";
import { isDenial } from "../../errors.ts";
import { type NewsListener, NewsListeners, type NewsSource } from "../../node/history/outcomes.ts";
import type { GatewayLog, OutcomesPage } from "../protocol.ts";

const retryMs = 500;

/** The news of all messages that a client awaits. They share one poll, which stays open between calls. */
export class RemoteOutcomes implements NewsSource {
  readonly #log: GatewayLog;
  readonly #closed: AbortSignal;
  readonly #listeners: NewsListeners = new NewsListeners();
  /** The messages that the gateway may not follow yet. */
  readonly #untold: Batcher<number> = new Batcher({
    take: (ids) => ids.splice(0, limits.stepMax),
    send: (ids) => this.#tell(ids),
  });
  #isPolling = false;
  #hasPollFailed = false;
  /** The highest id in any news. The news of such a message may have overtaken the answer to its put. */
  #highestId = 0;

  constructor(log: GatewayLog, closed: AbortSignal) {
    this.#log = log;
    this.#closed = closed;
    closed.addEventListener("abort", () => this.#listeners.fail(() => closed.reason));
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
        const options = { signal: this.#closed, isBackground: true };
        if (ids.length > 0) await this.#log.call("follow", { ids, seen: this.#log.seen }, options);
        return;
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
