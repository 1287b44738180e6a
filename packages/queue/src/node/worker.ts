import { chooseOptions, guarded, OptionError, StoppedError, type Wait } from "@coterie/host";
import { endsWithin } from "@coterie/service-kit";
import { checkClose, type NotifyOptions, notifyTable } from "../options.ts";
import type { Delivery, HeldMessage } from "./delivery.ts";
import type { Inbox } from "./inbox.ts";
import { reasonOf, warningOf } from "./reason.ts";

/** Processes a message. */
export type Handler<Body> = (message: Delivery<Body>) => unknown;

/** Processes messages until it is disposed of. */
export interface Consumer extends AsyncDisposable {
  /** How many messages are being processed. */
  readonly running: number;
  /**
   * Resolves when the consumer has been disposed of. Rejects if the consumer ends by itself, for instance because the queue
   * does not exist. An unhandled rejection ends the process.
   */
  readonly closed: Promise<void>;
  /**
   * Takes no more messages, and waits for the running handlers, like disposing. After `timeoutMs`, or when the signal is
   * aborted, it interrupts them and resolves: their signals are aborted, and their messages are requeued without a failure.
   */
  close(wait?: Wait): Promise<void>;
}

/**
 * Calls a handler for each message. The message is acknowledged when the handler has finished, and rejected if it throws,
 * unless the handler has already settled the message.
 */
export class Worker<Body> implements Consumer {
  readonly #inbox: Inbox;
  readonly #handler: Handler<Body>;
  readonly #concurrency: number;
  readonly #onError: NotifyOptions<Delivery<Body>>["onError"];
  readonly #number: number;
  readonly #running: Map<Promise<void>, HeldMessage<Body>> = new Map();
  #waiting: HeldMessage<Body>[] = [];
  readonly #ended = Promise.withResolvers<void>();
  readonly closed: Promise<void> = this.#ended.promise;
  #cancelled: Promise<void> | undefined;
  #isInterrupted = false;
  readonly #interrupted = Promise.withResolvers<void>();
  #warned = "";

  constructor(inbox: Inbox, queue: string, handler: Handler<Body>, options: NotifyOptions<Delivery<Body>>) {
    const { onError, ...numbers } = options;
    if (typeof handler !== "function")
      throw new OptionError(`The handler must be a function, not ${String(handler)}.`);
    const { concurrency, prefetch } = chooseOptions("notify", numbers, notifyTable);
    this.#inbox = inbox;
    this.#handler = handler;
    this.#concurrency = concurrency;
    this.#onError = onError;
    this.#number = inbox.add({
      queue,
      prefetch: Math.max(concurrency, prefetch),
      wants: Number.POSITIVE_INFINITY,
      mayWait: true,
      receive: (message) => {
        this.#waiting.push(message as HeldMessage<Body>);
        this.#next();
      },
      fail: (error) => {
        if (!(error instanceof StoppedError)) return this.#ended.reject(error);
        // Other nodes get the messages now, so the handlers must be told to stop.
        this.#interrupt();
        this.#ended.resolve();
      },
    });
  }

  get running(): number {
    return this.#running.size;
  }

  #next(): void {
    while (this.#running.size < this.#concurrency && this.#waiting.length > 0) {
      const message = this.#waiting.shift()!;
      const handled = this.#handle(message).finally(() => {
        this.#running.delete(handled);
        this.#next();
      });
      this.#running.set(handled, message);
    }
  }

  /** Does not wait for acknowledgements: `AckBatcher` repeats them until the group has applied them. */
  async #handle(message: HeldMessage<Body>): Promise<void> {
    // The handler must not run while a command is being applied.
    await Promise.resolve();
    if (message.isSettled) return;
    // While the message waited on this node, it may have been redelivered to another node.
    if (message.isLost || !this.#inbox.isAlive) return void message.requeue().catch(() => {});
    try {
      await this.#handler(message);
      if (!message.isSettled) message.acknowledge().catch(() => {});
    } catch (error) {
      if (this.#isInterrupted) return;
      if (this.#onError === undefined) this.#warn(error, message);
      else guarded("onError", () => this.#onError?.(error, message));
      if (!message.isSettled) message.reject({ reason: reasonOf(error) }).catch(() => {});
    }
  }

  /** Warns only once about a handler that keeps failing in the same way. */
  #warn(error: unknown, { queue, id }: Delivery<Body>): void {
    const what = warningOf(error);
    if (what === this.#warned) return;
    this.#warned = what;
    this.#inbox.warn(
      `The handler of ${queue} threw an error for message ${id}, which is rejected. Pass onError to notify to handle each error. ${what}`,
    );
  }

  /** Stops receiving messages, requeues messages that have not been started, and waits for the running handlers. */
  async close(wait: Wait = {}): Promise<void> {
    checkClose(wait);
    this.#cancelled ??= this.#inbox.cancel(this.#number);
    for (const message of this.#waiting.splice(0)) message.requeue().catch(() => {});
    const done = Promise.all([this.#cancelled, ...this.#running.keys()]);
    // Another call may interrupt the handlers first.
    if (!(await endsWithin(this.#inbox.clock, Promise.race([done, this.#interrupted.promise]), wait)))
      this.#interrupt();
    this.#ended.resolve();
  }

  #interrupt(): void {
    this.#isInterrupted = true;
    for (const message of this.#running.values()) message.interrupt().catch(() => {});
    this.#interrupted.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
