import { asRunningWork, endsWithin, guarded, StoppedError } from "@coterie/node-kit";
import { type HandlerCall, isOwnHandler, runHandler } from "@coterie/node-kit/internal";
import { chooseOptions, OptionError } from "@coterie/options";
import type { Cancel, Wait } from "@coterie/ports";
import { limits } from "../../core/limits.ts";
import { checkClose, type NotifyOptions, notifyTable } from "../../options.ts";
import { nounOf } from "../nouns.ts";
import { rejectionOf, warningOf } from "../retries/reason.ts";
import type { Delivery, HeldMessage } from "./delivery.ts";
import type { Inbox } from "./inbox.ts";
import { LateSuccesses } from "./late-successes.ts";
import type { PoolMember, WorkerPool } from "./worker-pool.ts";

/** The longest time for which a message with a time limit waits on this node for a handler to end. */
const patienceMs = 1_000;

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
   * A handler that awaits this call must pass `timeoutMs`, or it waits for itself.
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
  readonly #retryAfterMs: NotifyOptions<Delivery<Body>>["retryAfterMs"];
  readonly #queue: string;
  readonly #prefetch: number;
  /** The current receiver. */
  #number: number | undefined;
  /** Whether the worker asks for one message at a time, because a handler runs whose message the group no longer counts. */
  #isCrowded = false;
  /** Cancels the return of messages that cannot be started. */
  #keep: Cancel | undefined;
  readonly #running: Map<Promise<void>, HeldMessage<Body>> = new Map();
  #waiting: HeldMessage<Body>[] = [];
  readonly #ended = Promise.withResolvers<void>();
  readonly closed: Promise<void> = this.#ended.promise;
  #cancelled: Promise<void> | undefined;
  readonly #isClosing = (): boolean => this.#cancelled !== undefined;
  #isInterrupted = false;
  readonly #interrupted = Promise.withResolvers<void>();
  #warned = "";
  readonly #late: LateSuccesses<Body>;
  readonly #isOwn: boolean;
  readonly #pool: WorkerPool | undefined;
  readonly #member: PoolMember = {
    running: () => this.#running.size,
    uncounted: () =>
      [...this.#running.values()].filter((one) => this.#number === undefined || one.isLost || one.isSettled)
        .length,
    announce: () => this.#number !== undefined && this.#inbox.announceAgain(this.#number),
    start: () => this.#waiting.length > 0 && this.#next(),
  };

  constructor(inbox: Inbox, queue: string, handler: Handler<Body>, options: NotifyOptions<Delivery<Body>>) {
    const { onError, retryAfterMs, concurrencyLimit, ...numbers } = options;
    this.#pool = concurrencyLimit === undefined ? undefined : inbox.pools.of(concurrencyLimit);
    if (this.#pool && (numbers.concurrency ?? numbers.prefetch) !== undefined)
      throw new OptionError("concurrencyLimit replaces concurrency and prefetch, so leave them out.");
    if (retryAfterMs !== undefined && typeof retryAfterMs !== "function")
      throw new OptionError(
        `retryAfterMs must be a function that returns a delay, not ${String(retryAfterMs)}.`,
      );
    if (typeof handler !== "function")
      throw new OptionError(`The handler must be a function, not ${String(handler)}.`);
    const { concurrency, prefetch } = chooseOptions("notify", numbers, notifyTable);
    this.#inbox = inbox;
    this.#handler = isOwnHandler(handler)
      ? handler
      : (message) => runHandler(inbox.host, { describe: () => callOf(message) }, () => handler(message));
    this.#concurrency = this.#pool ? limits.prefetchMax : concurrency;
    this.#onError = onError;
    this.#retryAfterMs = retryAfterMs;
    this.#queue = queue;
    this.#prefetch = Math.max(this.#concurrency, prefetch);
    this.#late = new LateSuccesses(this.#prefetch);
    this.#isOwn = isOwnHandler(handler);
    this.#pool?.join(this.#member);
    inbox.consumers.add(this);
    this.#ask();
  }

  /** Adds a receiver if there is none, and the worker can take a message. */
  #ask(): void {
    if (this.#isCrowded && this.#running.size === 0) {
      this.#isCrowded = false;
      void this.#cancel();
    }
    if (this.#number !== undefined || this.#cancelled || this.#running.size >= this.#concurrency) return;
    const isSingle = this.#isCrowded;
    const prefetch = this.#inbox.isLimited(this.#queue) ? this.#concurrency : this.#prefetch;
    const pool = this.#pool;
    this.#number = this.#inbox.add({
      queue: this.#queue,
      prefetch: isSingle ? 1 : prefetch,
      wants: isSingle ? 1 : Number.POSITIVE_INFINITY,
      mayWait: true,
      get pool() {
        return pool?.state;
      },
      receive: (message) => {
        if (isSingle) this.#number = undefined;
        this.#receive(message as HeldMessage<Body>);
      },
      overdue: (message) =>
        this.#warn(
          "overdue",
          `The handler of ${this.#queue} has exceeded holdMsMax with ${nounOf(message)} ${message.id}, which counts as a failure. Its signal has been aborted.`,
          message.id,
        ),
      fail: (error) => {
        if (error instanceof StoppedError) return this.stop();
        this.#cancelled ??= Promise.resolve();
        if (this.#running.size === 0) this.#leave();
        this.#ended.reject(error);
      },
    });
  }

  #receive(message: HeldMessage<Body>): void {
    this.#waiting.push(message);
    this.#next();
    if (this.#waiting.length === 0) return;
    const holdMsMax = this.#inbox.settingsOf(this.#queue)?.holdMsMax ?? Number.POSITIVE_INFINITY;
    if (holdMsMax === Number.POSITIVE_INFINITY && !this.#pool) return;
    this.#pool?.recount();
    // The time of waiting messages runs. They go back to the queue, unless a handler is about to end.
    const { clock } = this.#inbox;
    this.#keep ??= clock.wake(clock.now() + Math.min(patienceMs, holdMsMax / 20), () => {
      if (this.#pool) return this.#returnWaiting();
      this.#isCrowded = true;
      void this.#cancel();
    });
  }

  /** Removes the receiver, and requeues the messages that have not been started. */
  async #cancel(): Promise<void> {
    const number = this.#number;
    this.#number = undefined;
    this.#pool?.recount();
    const cancelled = number === undefined ? undefined : this.#inbox.cancel(number);
    this.#returnWaiting();
    await cancelled;
  }

  #returnWaiting(): void {
    this.#stopTimer();
    for (const message of this.#waiting.splice(0)) message.requeue().catch(() => {});
  }

  #leave(): void {
    this.#inbox.consumers.delete(this);
    this.#pool?.leave(this.#member);
  }

  #stopTimer(): void {
    this.#keep?.();
    this.#keep = undefined;
  }

  get running(): number {
    return this.#running.size;
  }

  #next(): void {
    while (
      this.#running.size < this.#concurrency &&
      this.#waiting.length > 0 &&
      this.#pool?.hasSlot !== false
    ) {
      const message = this.#waiting.shift()!;
      const handled = message.occupy(this.#handle(message), this.#isClosing).then(() => {
        this.#running.delete(handled);
        this.#pool?.onFreed();
        this.#next();
      });
      this.#running.set(handled, message);
    }
    if (this.#waiting.length === 0) this.#stopTimer();
    this.#ask();
  }

  /** Does not wait for acknowledgements: `AckBatcher` repeats them until the group has applied them. */
  async #handle(message: HeldMessage<Body>): Promise<void> {
    // The handler must not run while a command is being applied.
    await Promise.resolve();
    if (message.isSettled) return;
    // While the message waited on this node, it may have been redelivered to another node.
    if (message.isLost || !this.#inbox.isAlive) return void message.requeue().catch(() => {});
    if (message.isCancelled || message.isSuperseded) return void message.requeue().catch(() => {});
    if (this.#late.complete(message) || this.#inbox.rejectIfLostTooOften(message)) return;
    try {
      const result = await this.#handler(message);
      if (message.isSettled) return;
      if (this.#isOwn) message.trust();
      this.#late.watch(message, message.acknowledge({ result }));
    } catch (error) {
      if (this.#isInterrupted) return;
      if (!message.isCancelled) this.#report(error, message);
      if (!message.isSettled) message.reject(rejectionOf(error, message, this.#retryAfterMs)).catch(() => {});
    }
  }

  #report(error: unknown, message: Delivery<Body>): void {
    const onError = this.#onError;
    if (onError !== undefined) {
      const reported = asRunningWork(async () => onError(error, message));
      return guarded("onError", () => reported);
    }
    const { queue, id } = message;
    const what = warningOf(error);
    this.#warn(
      what,
      `The handler of ${queue} threw an error for ${nounOf(message)} ${id}, so this attempt has failed. To handle these errors yourself, pass the option onError. ${what}`,
      id,
    );
  }

  /** Warns only once about a handler that keeps failing in the same way. */
  #warn(what: string, text: string, id?: number): void {
    if (what === this.#warned) return;
    this.#warned = what;
    this.#inbox.warn(text, this.#queue, id);
  }

  /** Stops receiving messages, requeues messages that have not been started, and waits for the running handlers. */
  async close(wait: Wait = {}): Promise<void> {
    checkClose(wait);
    this.#cancelled ??= this.#cancel();
    const done = Promise.all([this.#cancelled, ...this.#running.keys()]);
    // Another call may interrupt the handlers first.
    if (!(await endsWithin(this.#inbox.clock, Promise.race([done, this.#interrupted.promise]), wait)))
      this.#interrupt();
    this.#leave();
    this.#ended.resolve();
  }

  /** Ends the consumer because the queues have stopped. Other nodes get the messages now, so the handlers must be told. */
  stop(): void {
    this.#cancelled ??= this.#cancel();
    this.#interrupt();
    this.#leave();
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

function callOf(message: Delivery<unknown>): HandlerCall {
  const { queue: name, id, attempt } = message;
  return {
    kind: "message",
    name,
    id,
    attempt,
    // Reading a body that cannot be decoded throws, and the handler may not need it.
    get input() {
      return message.body;
    },
  };
}
