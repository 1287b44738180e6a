/**
 * The requests that a node has made in its session, for instance for locks or messages. Each request is sent once in every
 * session. Failed requests are sent again by the next `repeat`, which the service calls after each renewal.
 */
export class SessionRequests<Request> {
  readonly #session: () => number | undefined;
  readonly #send: (session: number, number: number, request: Request) => Promise<void>;
  readonly #all: Map<number, Request> = new Map();
  /** The session in which each request was sent. */
  readonly #sentIn: Map<number, number> = new Map();

  /** `session` returns the current session, if requests can be sent. `send` throws if the request must be sent again. */
  constructor(
    session: () => number | undefined,
    send: (session: number, number: number, request: Request) => Promise<void>,
  ) {
    this.#session = session;
    this.#send = send;
  }

  get size(): number {
    return this.#all.size;
  }

  get numbers(): Iterable<number> {
    return this.#all.keys();
  }

  get(number: number): Request | undefined {
    return this.#all.get(number);
  }

  add(number: number, request: Request): void {
    this.#all.set(number, request);
    void this.#sendOnce(number, request);
  }

  /** Sends all requests that were not sent in this session, or failed. */
  repeat(): void {
    for (const [number, request] of this.#all) void this.#sendOnce(number, request);
  }

  /** Removes a request. Returns whether it existed. */
  delete(number: number): boolean {
    this.#sentIn.delete(number);
    return this.#all.delete(number);
  }

  async #sendOnce(number: number, request: Request): Promise<void> {
    const session = this.#session();
    if (session === undefined || this.#sentIn.get(number) === session) return;
    this.#sentIn.set(number, session);
    try {
      await this.#send(session, number, request);
    } catch {
      if (this.#sentIn.get(number) === session) this.#sentIn.delete(number);
    }
  }
}
