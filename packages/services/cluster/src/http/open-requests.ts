import { setMaxListeners } from "node:events";
import { type Clock, endsWithin, StoppedError } from "@coterie/host";

/** The HTTP requests that a node or a client answers before it closes. */
export class OpenRequests {
  readonly #open: Set<Promise<void>> = new Set();
  readonly #closing: AbortController = new AbortController();
  /** Once it is aborted, new requests are refused, and open ones wait for no more news. */
  readonly closing: AbortSignal = this.#closing.signal;

  constructor() {
    setMaxListeners(0, this.closing);
  }

  get size(): number {
    return this.#open.size;
  }

  add(answering: Promise<void>): Promise<void> {
    this.#open.add(answering);
    return answering.finally(() => this.#open.delete(answering));
  }

  refuse(): void {
    this.#closing.abort(new StoppedError("This server is stopping. Send the request to another one."));
  }

  async drain(clock: Clock, timeoutMs: number): Promise<void> {
    this.refuse();
    if (this.size > 0) await endsWithin(clock, Promise.allSettled(this.#open), { timeoutMs });
  }
}
