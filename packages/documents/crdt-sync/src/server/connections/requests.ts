import { RequestError } from "../../errors.ts";
import type { Later } from "../../wire/outbox.ts";

/** A request from a client that has the document open. */
export interface ClientRequest {
  readonly document: string;
  readonly user: string;
  readonly mayWrite: boolean;
  /** Default: `mayWrite`. */
  readonly mayReadHistory?: boolean;
  readonly body: Uint8Array;
}

/** The methods that clients may call. A handler rejects a request with `RequestError`. */
export type Handlers = Record<string, (request: ClientRequest) => Promise<Uint8Array>>;

interface Reply {
  readonly code: string;
  readonly reason: string;
  readonly body: Uint8Array;
}

interface Caller {
  /** False once the room was closed, for example because the client has lost its rights. */
  isWanted(): boolean;
  send(reply: Reply): void;
}

interface Settings {
  readonly later: Later;
  readonly handlers: Handlers;
  /** Maximum size of all waiting requests. */
  readonly bytesMax: number;
  /** Whether the client has read enough of the earlier replies. */
  readonly hasRoom: () => boolean;
  readonly warn: (document: string, error: unknown) => void;
}

const WAITING_MAX = 1_000;
const POLL_MS = 20;

const failure = (code: string, reason: string): Reply => ({ code, reason, body: new Uint8Array() });

/** Runs the requests of one connection, one at a time, so that a client cannot make the server buffer many large replies. */
export class RequestQueue {
  readonly #settings: Settings;
  #last = Promise.resolve();
  #waiting = 0;
  #bytes = 0;
  #isClosed = false;

  constructor(settings: Settings) {
    this.#settings = settings;
  }

  add(method: string, request: ClientRequest, caller: Caller): void {
    if (this.#waiting >= WAITING_MAX || this.#bytes + request.body.length > this.#settings.bytesMax)
      return caller.send(
        failure(
          "limit",
          `A page may have ${WAITING_MAX} requests waiting, with at most messageBytesMax bytes. Try again later.`,
        ),
      );
    this.#waiting++;
    this.#bytes += request.body.length;
    this.#last = this.#last.then(async () => {
      const { later, hasRoom } = this.#settings;
      while (!this.#isClosed && !hasRoom()) await new Promise<void>((resolve) => later(POLL_MS, resolve));
      const reply = caller.isWanted() ? await this.#run(method, request) : undefined;
      this.#waiting--;
      this.#bytes -= request.body.length;
      caller.send(reply && caller.isWanted() ? reply : failure("unavailable", "The document was closed."));
    });
  }

  close(): void {
    this.#isClosed = true;
  }

  async #run(method: string, request: ClientRequest): Promise<Reply> {
    const { handlers, warn } = this.#settings;
    if (!Object.hasOwn(handlers, method))
      return failure("invalid", "This server does not know the request. Upgrade the server.");
    try {
      return { code: "", reason: "", body: await handlers[method]!(request) };
    } catch (error) {
      if (error instanceof RequestError) return failure(error.code, error.message);
      warn(request.document, error);
      return failure("unavailable", "The server could not finish the request. Its log has the reason.");
    }
  }
}
