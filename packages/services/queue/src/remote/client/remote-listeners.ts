import { Events } from "@coterie/node-kit";
import type { Cancel } from "@coterie/ports";
import { keepPolling } from "@coterie/service-kit/internal/remote";
import type { GatewayLog } from "../protocol.ts";

/** The changes within this time share one call of the listeners. */
const changesMs = 100;
const unservedEveryMs = 5_000;
/** A node needs two checks to find a queue unserved. */
const unservedForMs = 20_000;

type Unserved = ReadonlyMap<string, number>;

/** Serves the listeners of `onChange` and `onUnserved` in a client. They never keep the process running. */
export class RemoteListeners {
  readonly #log: GatewayLog;
  readonly #events: Events<{ change: undefined; unserved: Unserved }> = new Events();
  readonly #listeners = { change: 0, unserved: 0 };
  #changes: AbortController | undefined;
  #putAt = 0;
  #cancelAsk: Cancel | undefined;
  #isClosed = false;

  constructor(log: GatewayLog) {
    this.#log = log;
  }

  onChange(listener: () => void): Cancel {
    if (this.#listeners.change === 0 && !this.#isClosed) {
      this.#changes = new AbortController();
      this.#follow(this.#changes.signal);
    }
    return this.#count("change", this.#events.on("change", listener));
  }

  onUnserved(listener: (ready: Unserved) => void): Cancel {
    return this.#count("unserved", this.#events.on("unserved", listener));
  }

  #count(event: "change" | "unserved", remove: Cancel): Cancel {
    let isListening = true;
    this.#listeners[event]++;
    return () => {
      remove();
      if (isListening) this.#listeners[event]--;
      isListening = false;
      if (this.#listeners.change === 0) this.#changes?.abort();
    };
  }

  #follow(signal: AbortSignal): void {
    let after = this.#log.seen;
    void keepPolling(this.#log.link, {
      signal,
      retryMs: changesMs,
      pauseMs: changesMs,
      poll: (options) => this.#log.call<number>("changes", after, options),
      take: (index) => {
        if (index > after) this.#events.emit("change", undefined);
        after = index;
      },
    });
  }

  /** An idle client must cause no calls, so it asks for unserved queues only for a while after it has put a message. */
  onPut(): void {
    if (this.#listeners.unserved === 0) return;
    this.#putAt = this.#log.link.clock.now();
    this.#askLater();
  }

  #askLater(): void {
    const { clock } = this.#log.link;
    if (this.#isClosed) return;
    this.#cancelAsk ??= clock.wake(clock.now() + unservedEveryMs, async () => {
      const isOver = clock.now() > this.#putAt + unservedForMs;
      const ready = isOver
        ? new Map()
        : await this.#log.call<Unserved>("unserved", null, { isBackground: true }).catch(() => undefined);
      this.#cancelAsk = undefined;
      if (!isOver) this.#askLater();
      if (ready && !this.#isClosed) this.#events.emit("unserved", ready);
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#changes?.abort();
    this.#cancelAsk?.();
  }
}
