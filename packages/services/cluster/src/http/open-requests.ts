import { setMaxListeners } from "node:events";
import { endsWithin, StoppedError } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";

/** The HTTP requests that a node or a client answers before it closes or leaves. */
export class OpenRequests {
  readonly #open: Set<Promise<unknown>> = new Set();
  readonly #closing: AbortController = new AbortController();
  /** Once it is aborted, new requests are refused, and open ones wait for no more news. */
  readonly closing: AbortSignal = this.#closing.signal;

  constructor() {
    setMaxListeners(0, this.closing);
  }

  get size(): number {
    return this.#open.size;
  }

  add<Answer>(answering: Promise<Answer>): Promise<Answer> {
    this.#open.add(answering);
    return answering.finally(() => this.#open.delete(answering));
  }

  refuse(reason = "This server is stopping."): void {
    this.#closing.abort(new StoppedError(`${reason} Send the request to another server.`));
  }

  async drain(clock: Clock, timeoutMs: number, reason?: string): Promise<void> {
    this.refuse(reason);
    if (this.size > 0) await endsWithin(clock, Promise.allSettled(this.#open), { timeoutMs });
  }
}
