import { StoppedError, type Wait } from "@coterie/host";
import { values } from "@coterie/state-machine";
import { bytesOf } from "../core/body.ts";
import type { Ending } from "../core/commands.ts";
import type { Death, Message } from "../core/message.ts";
import { DeliveryLostError } from "../errors.ts";
import { checkRejection, type RejectOptions } from "../options.ts";
import type { AckBatcher } from "./ack-batcher.ts";
import { reasonOf } from "./reason.ts";

/**
 * A message that this process holds until it acknowledges, rejects or requeues it. In the meantime, no other consumer gets the
 * message, unless this process fails to renew its lease.
 */
export interface Delivery<Body = unknown> {
  /** The message's id, which is the same for every attempt. Messages that are put later have higher ids. */
  readonly id: number;
  readonly queue: string;
  readonly body: Body;
  /** The number of the delivery attempt, starting at 1. */
  readonly attempt: number;
  readonly key: string | undefined;
  readonly priority: number;
  /** The subject under which the message was published; undefined if it was put. */
  readonly subject: string | undefined;
  /** For a dead letter: why the message failed, and in which queue. */
  readonly death: Death | undefined;
  /** Aborted with a `DeliveryLostError` when the message may have been redelivered to others, or by `interrupt`. */
  readonly signal: AbortSignal;
  /** Removes the message, and resolves once a majority has confirmed this. Throws `DeliveryLostError` or `TimeoutError`. */
  acknowledge(wait?: Wait): Promise<void>;
  /**
   * Reports that processing has failed. The message is redelivered later, or becomes a dead letter after `attemptsMax`
   * failures. Throws the same errors as `acknowledge`.
   */
  reject(options?: RejectOptions & Wait): Promise<void>;
  /** Returns an unprocessed message, which is redelivered at once. Throws the same errors as `acknowledge`. */
  requeue(wait?: Wait): Promise<void>;
  /** Aborts `signal` with a `StoppedError`, and requeues the message. Does nothing if the message is already settled. */
  interrupt(wait?: Wait): Promise<void>;
  /** @deprecated Use `reject`. */
  refuse(options?: RejectOptions & Wait): Promise<void>;
  /** @deprecated Use `requeue`. */
  release(wait?: Wait): Promise<void>;
}

const bodies = values<unknown>();

/** The message's fields are own properties, so that they appear when the object is printed, copied or written as JSON. */
export class HeldMessage<Body> implements Delivery<Body> {
  readonly id: number;
  readonly queue: string;
  readonly body!: Body;
  readonly attempt: number;
  readonly key: string | undefined;
  readonly priority: number;
  readonly subject: string | undefined;
  readonly death: Death | undefined;
  readonly #session: number;
  readonly #acks: AckBatcher;
  readonly #settling: (message: HeldMessage<Body>) => void;
  /** Created on demand: most deliveries end before their signal is used. */
  #lost: AbortController | undefined;
  #isLost = false;
  #ending: Ending | undefined;
  #settled: Promise<void> | undefined;

  /** `settling` is called as soon as the holder settles the message. */
  constructor(message: Message, acks: AckBatcher, settling: (message: HeldMessage<Body>) => void = () => {}) {
    this.id = message.id;
    this.queue = message.queue;
    this.attempt = message.attempt;
    this.key = message.key || undefined;
    this.priority = message.priority;
    this.subject = message.subject || undefined;
    this.death = message.death ?? undefined;
    this.#session = message.session;
    this.#acks = acks;
    this.#settling = settling;
    try {
      this.body = bodies.decode(bytesOf(message.body)) as Body;
    } catch (error) {
      // Throws the error only when the body is read. An error thrown now would stop the log, which is applying a command.
      const get = (): never => {
        throw error;
      };
      Object.defineProperty(this, "body", { get, enumerable: false });
    }
  }

  // Handlers destructure messages: `({ body, reject }) => ...`.
  readonly acknowledge = (wait?: Wait): Promise<void> => this.#settle({ how: "acknowledged" }, wait);

  readonly reject = async (options: RejectOptions & Wait = {}): Promise<void> => {
    checkRejection(options);
    const { retryAfterMs, reason, ...wait } = options;
    const given = {
      ...(retryAfterMs !== undefined && { retryAfterMs }),
      ...(reason !== undefined && { reason: reasonOf(reason) }),
    };
    return this.#settle({ how: "refused", ...given }, wait);
  };

  readonly requeue = (wait?: Wait): Promise<void> => this.#settle({ how: "released" }, wait);

  readonly refuse: Delivery["reject"] = this.reject;
  readonly release: Delivery["requeue"] = this.requeue;

  readonly interrupt = async (wait?: Wait): Promise<void> => {
    if (this.isSettled) return;
    // First, so that a listener of the signal cannot reject the message.
    const requeued = this.requeue(wait);
    this.#lost ??= new AbortController();
    this.#lost.abort(new StoppedError(`The work on message ${this.id} of ${this.queue} was interrupted.`));
    return requeued;
  };

  /** Whether the message may have been redelivered, because its session has ended or may have ended. */
  get isLost(): boolean {
    return this.#isLost;
  }

  get signal(): AbortSignal {
    this.#lost ??= new AbortController();
    if (this.#isLost) this.#lost.abort(this.#error());
    return this.#lost.signal;
  }

  /** Whether the holder has acknowledged, rejected or requeued the message. */
  get isSettled(): boolean {
    return this.#ending !== undefined;
  }

  /** Only the first call's ending counts. Later calls wait for the same response, or retry if the first call has failed. */
  #settle(ending: Omit<Ending, "id" | "attempt">, wait?: Wait): Promise<void> {
    if (this.#ending === undefined) this.#settling(this);
    this.#ending ??= { id: this.id, attempt: this.attempt, ...ending };
    this.#settled ??= this.#acks
      .settle(this.#session, this.queue, this.#ending, wait)
      .catch((error) => this.#fail(error));
    return this.#settled;
  }

  #fail(error: Error): never {
    if (error instanceof DeliveryLostError) this.lose();
    else this.#settled = undefined;
    throw error;
  }

  lose(): void {
    this.#isLost = true;
    this.#lost?.abort(this.#error());
  }

  #error(): Error {
    return new DeliveryLostError(this.queue, this.id, this.attempt, false);
  }
}
