import { createHash } from "node:crypto";
import { type ErrorInfo, StoppedError, withoutContext } from "@coterie/node-kit";
import type { Wait } from "@coterie/ports";
import { values } from "@coterie/state-machine";
import { bytesOf, pooledBytesOf } from "../../core/body.ts";
import type { Ending } from "../../core/commands.ts";
import { limits } from "../../core/limits.ts";
import { customIdOf, type Death, type Declined, type Message, type Outcome } from "../../core/message.ts";
import { DeliveryCancelledError, DeliveryLostError } from "../../errors.ts";
import {
  checkDelay,
  checkRejection,
  checkSettling,
  type RejectOptions,
  type RequeueOptions,
} from "../../options.ts";
import { Reports } from "../history/reports.ts";
import type { ReportOptions } from "../history/types.ts";
import { nounOf } from "../nouns.ts";
import { shownDeath, shownReason } from "../retries/lost-attempts.ts";
import { reasonOf } from "../retries/reason.ts";
import { causeOf, encodeError } from "../retries/stored-error.ts";
import type { AckBatcher } from "./ack-batcher.ts";
import type { Handlers } from "./handlers.ts";

/** How a child of a flow has ended. */
export interface ChildOutcome {
  readonly id: number;
  /** Whether the child was acknowledged. */
  readonly isDone: boolean;
  readonly result: unknown;
  /** The reason of a dead letter, `expired` or `deleted`. For a child that is done: why its result was not kept. */
  readonly reason: string | undefined;
  /** The last error of a child that has failed. */
  readonly cause?: ErrorInfo;
}

/**
 * A message that this process holds until it acknowledges, rejects or requeues it. In the meantime, no other consumer gets the
 * message, unless this process fails to renew its lease.
 */
export interface Delivery<Body = unknown> {
  /** The message's id, which is the same for every attempt. Messages that are put later have higher ids. */
  readonly id: number;
  /** The option `id` of the put. */
  readonly customId?: string;
  readonly queue: string;
  readonly body: Body;
  /** The number of the delivery, starting at 1. Requeued deliveries count too, so it can exceed `attemptsMax`. */
  readonly attempt: number;
  /** How many earlier deliveries in this queue have failed. */
  readonly failures: number;
  /** The id of the message that waits for this message. */
  readonly parent: number | undefined;
  /** How the children of this message have ended, in the order of the flow. */
  readonly children: readonly ChildOutcome[];
  readonly key: string | undefined;
  readonly priority: number;
  /** The subject under which the message was published; undefined if it was put. */
  readonly subject: string | undefined;
  /** For a dead letter: why the message failed, and in which queue. */
  readonly death: Death | undefined;
  /**
   * A hash of the message's id, its body and the time of its put. A copy in a `failureQueue` has that of the failed message.
   */
  readonly fingerprint: string;
  /** When the message was put. Undefined if the stored message has no such time. */
  readonly putAt?: Date | undefined;
  /** The error of the latest failure. */
  readonly cause?: ErrorInfo | undefined;
  /** Aborted with a `DeliveryLostError` when the message may have been redelivered to others, by `interrupt`, or with a `DeliveryCancelledError` by `cancel`. */
  readonly signal: AbortSignal;
  /**
   * Removes the message, and resolves once a majority has confirmed this. The history and the message's parent get the
   * `result`. With `lazy`, the call may wait 20 ms to share a commit, if that holds back no other message. Throws
   * `DeliveryLostError` or `TimeoutError`.
   */
  acknowledge(options?: Wait & { readonly result?: unknown; readonly lazy?: boolean }): Promise<void>;
  /**
   * Reports that processing has failed. The message is redelivered later, or becomes a dead letter after `attemptsMax`
   * failures. Throws the same errors as `acknowledge`.
   */
  reject(options?: RejectOptions & Wait): Promise<void>;
  /** Returns a message without a failure. It is redelivered after `delayMs`. Throws the same errors as `acknowledge`. */
  requeue(options?: RequeueOptions): Promise<void>;
  /** Aborts `signal` with a `StoppedError`, and requeues the message. Does nothing if the message is already settled. */
  interrupt(wait?: Wait): Promise<void>;
  /**
   * Stores the progress, and adds chunks to the message's stream. Reports take effect in the order of the calls, and before the
   * message is settled. Resolves with false if this attempt has ended. Throws `OptionError`,
   * and the log's errors.
   */
  report(options: ReportOptions, wait?: Wait): Promise<boolean>;
}

/** The fields of a message that its consumer needs. */
export type Delivered = Omit<
  Message,
  | "expiresAt"
  | "isBehind"
  | "isSuspect"
  | "wasLost"
  | "onward"
  | "putId"
  | "formerId"
  | "isAside"
  | "shiftedAt"
  | "agesFrom"
  | "dueWall"
  | "dueOrder"
  | "putAt"
  | "reason"
  | "shape"
  | "attemptsMax"
  | "keyTurn"
  | "keyPriority"
  | "yieldsKey"
  | "isSuperseded"
  | "replacement"
  | "life"
  | "heldSince"
  | "losses"
  | "declined"
> & {
  readonly declined?: Pick<Declined, "forMs" | "blocksKey" | "isAwaited"> | null;
  readonly losses?: { readonly count: number } | null;
  /** Only its presence matters, and that of its field. */
  readonly life?: { readonly awaitedBy?: string } | null;
  readonly putAt: number;
  readonly putId?: string;
  readonly attemptsMax?: number;
};

const bodies = values<unknown>();

/** The message's fields are own properties, so that they appear when the object is printed, copied or written as JSON. */
export class HeldMessage<Body> implements Delivery<Body> {
  readonly id: number;
  declare readonly customId?: string;
  readonly queue: string;
  readonly body!: Body;
  readonly attempt: number;
  readonly key: string | undefined;
  readonly priority: number;
  readonly subject: string | undefined;
  readonly death: Death | undefined;
  readonly #putAt: number;
  readonly #storedBody: Delivered["body"];
  readonly #session: number;
  readonly #failures: number;
  #attemptsMax: number = Number.POSITIVE_INFINITY;
  readonly #lostAttempts: number;
  readonly #storedError: string;
  readonly #declined: Delivered["declined"];
  readonly #parent: number;
  /** Whether the group has a use for a result. */
  #wantsResult: boolean;
  /** The limit for the result and for progress, if a caller awaits them. */
  readonly #awaitedBytesMax: number | undefined;
  #reports: Reports | undefined;
  readonly #outcomes: readonly Outcome[];
  #children: readonly ChildOutcome[] | undefined;
  #isOverdue = false;
  /** Whether the time limit is known to be the cause. It is not if the lease had lapsed before. */
  #isLostToLimit = false;
  #isInterrupted = false;
  #isCancelled = false;
  #isSuperseded = false;
  #isTrusted = false;
  /** Whether an acknowledgement has requeued the message instead. */
  #isUnfinished = false;
  /** How many attempts in a row were lost just before this one. */
  readonly #losses: number;
  readonly #acks: AckBatcher;
  readonly #settling: (message: HeldMessage<Body>) => void;
  readonly #hasRoom: () => boolean;
  readonly #handlers: Handlers | undefined;
  /** Created on demand: most deliveries end before their signal is used. */
  #lost: AbortController | undefined;
  #isLost = false;
  #ending: Ending | undefined;
  #settled: Promise<void> | undefined;
  #onAcknowledged: (() => void) | undefined;

  /** `settling` is called as soon as the holder settles the message. `hasRoom` tells whether the consumer can get more messages without that. */
  constructor(
    message: Delivered,
    acks: AckBatcher,
    settling: (message: HeldMessage<Body>) => void = () => {},
    hasRoom: () => boolean = () => false,
    handlers?: Handlers,
  ) {
    this.id = message.id;
    if (customIdOf(message)) this.customId = customIdOf(message);
    this.queue = message.queue;
    this.attempt = message.attempt;
    this.key = message.key || undefined;
    this.priority = message.priority;
    this.subject = message.subject || undefined;
    this.death = shownDeath(message.death);
    this.#putAt = message.putAt ?? 0;
    this.#storedBody = message.body;
    this.#session = message.session;
    this.#failures = message.failures;
    this.#lostAttempts = message.lost;
    this.#losses = message.losses?.count ?? 0;
    this.#storedError = message.error;
    this.#declined = message.declined;
    this.#parent = message.parent;
    this.#wantsResult = message.parent !== 0 || Boolean(message.life ?? message.children?.owned);
    this.#awaitedBytesMax = message.life?.awaitedBy === undefined ? undefined : limits.awaitedBytesMax;
    this.#outcomes = message.children?.outcomes ?? [];
    this.#acks = acks;
    if (message.isCancelled) this.cancel();
    this.#settling = settling;
    this.#hasRoom = hasRoom;
    this.#handlers = handlers;
    try {
      this.body = bodies.decode(pooledBytesOf(message.body)) as Body;
    } catch (error) {
      // Throws the error only when the body is read. An error thrown now would stop the log, which is applying a command.
      const get = (): never => {
        throw error;
      };
      Object.defineProperty(this, "body", { get, enumerable: false });
    }
  }

  limitAttempts(attemptsMax: number = Number.POSITIVE_INFINITY): void {
    this.#attemptsMax = attemptsMax;
  }

  get isLastAttempt(): boolean {
    return this.#failures + 1 >= this.#attemptsMax;
  }

  /** Why an acknowledgement would drop this result, although the group has a use for it. */
  whyNotKept(result: unknown): string | undefined {
    return this.#wantsResult ? encoded(result, this.#awaitedBytesMax).reason : undefined;
  }

  /** Set if consumers have declined this message, or one for which it has waited. */
  get declined(): Delivered["declined"] {
    return this.#declined;
  }

  /** Like `requeue`, but the message shows the error, and uses up no rate. With an infinite delay, it fails permanently. */
  decline(cause: unknown, retryAfterMs: number): Promise<void> {
    const shown = { reason: reasonOf(cause), error: encodeError(cause) ?? "" };
    return this.#settle({ how: "refused", isPostponed: true, retryAfterMs, ...shown });
  }

  get failures(): number {
    return this.#failures;
  }

  /** Programs give this value to other systems, so it must never change. */
  get fingerprint(): string {
    const hash = createHash("sha256").update(`${this.death?.id ?? this.id} ${this.#putAt} `);
    return hash.update(bytesOf(this.#storedBody)).digest("hex").slice(0, 32);
  }

  get putAt(): Date | undefined {
    return this.#putAt === 0 ? undefined : new Date(this.#putAt);
  }

  get lostAttempts(): number {
    return this.#lostAttempts;
  }

  get cause(): ErrorInfo | undefined {
    return causeOf(this.#storedError).cause;
  }

  get parent(): number | undefined {
    return this.#parent || undefined;
  }

  get children(): readonly ChildOutcome[] {
    this.#children ??= this.#outcomes.map(childOutcomeOf).sort((a, b) => a.id - b.id);
    return this.#children;
  }

  // Handlers destructure messages: `({ body, reject }) => ...`.
  readonly acknowledge: Delivery["acknowledge"] = (options) =>
    this.#settle(
      { how: "acknowledged", ...(this.#wantsResult && encoded(options?.result, this.#awaitedBytesMax)) },
      options,
    );

  readonly reject = async (options: RejectOptions & Wait = {}): Promise<void> => {
    checkRejection(options);
    const { retryAfterMs, reason, cause, ...wait } = options;
    const error = encodeError(cause);
    const given = {
      ...(error !== undefined && { error }),
      ...(retryAfterMs !== undefined && { retryAfterMs }),
      ...(reason !== undefined && { reason: reasonOf(reason) }),
    };
    return this.#settle({ how: "refused", ...given }, wait);
  };

  readonly requeue = async (options: RequeueOptions = {}): Promise<void> => {
    const { delayMs = 0, ...wait } = options ?? {};
    checkDelay(delayMs);
    checkSettling("requeue", options, ["delayMs"]);
    const postponed = {
      how: "refused",
      retryAfterMs: delayMs,
      isPostponed: true,
      reason: "postponed",
    } as const;
    return this.#settle(delayMs > 0 ? postponed : { how: "released" }, wait);
  };

  readonly report = async (options: ReportOptions, wait: Wait = {}): Promise<boolean> => {
    if (this.isSettled) return false;
    const delivery = { session: this.#session, id: this.id, attempt: this.attempt };
    this.#reports ??= new Reports(this.#acks.reportRoute, delivery, () => this.#isOverdue);
    this.#wantsResult = true;
    return this.#reports.add(options, wait, this.#awaitedBytesMax);
  };

  readonly interrupt = async (wait?: Wait): Promise<void> => {
    checkSettling("interrupt", wait);
    if (this.isSettled) return;
    // First, so that a listener of the signal cannot reject the message.
    const requeued = this.requeue(wait);
    this.#isInterrupted = true;
    this.#handlers?.forget(this);
    this.#lost ??= new AbortController();
    withoutContext(() =>
      this.#lost?.abort(
        new StoppedError(`The work on ${nounOf(this)} ${this.id} of ${this.queue} was interrupted.`),
      ),
    );
    return requeued;
  };

  /** Whether the message may have been redelivered, because its session has ended or may have ended. */
  get isLost(): boolean {
    return this.#isLost;
  }

  /** Whether the group has taken the message back, because this process held it for longer than `holdMsMax`. */
  get isOverdue(): boolean {
    return this.#isOverdue;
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
    if (this.#ending === undefined) {
      this.#isUnfinished = ending.how === "acknowledged" && this.mayHaveStopped;
      this.#settling(this);
    }
    const { id, attempt } = this;
    this.#ending ??= this.#isUnfinished ? { id, attempt, how: "released" } : { id, attempt, ...ending };
    if (this.#isOverdue || (this.#isInterrupted && ending.how === "acknowledged"))
      return Promise.reject(this.#error());
    this.#settled ??= this.#send(this.#ending, wait).then(
      (answer) => {
        // The group skips the ending of a delivery that it has ended before.
        if (this.#isOverdue || this.#isUnfinished) throw this.#error();
        if (this.#ending!.how === "acknowledged" && answer !== "cancelled" && !this.#isCancelled)
          this.#onAcknowledged?.();
      },
      (error) => this.#fail(error),
    );
    return this.#settled;
  }

  #send(
    ending: Ending,
    wait: (Wait & { readonly lazy?: boolean }) | undefined,
  ): Promise<"cancelled" | undefined> {
    const isLazy = wait?.lazy === true && this.key === undefined && this.#parent === 0 && this.#hasRoom();
    // An acknowledgement may still count after its time limit.
    const patience = this.#onAcknowledged ? { timeoutMs: Number.POSITIVE_INFINITY, ...wait } : wait;
    const send = (): Promise<"cancelled" | undefined> =>
      this.#acks.settle(this.#session, this.queue, ending, patience, isLazy, this.hasSucceeded);
    return this.#reports?.isBusy ? this.#reports.sent.then(send) : send();
  }

  #fail(error: Error): never {
    if (error instanceof DeliveryLostError) this.lose();
    else this.#settled = undefined;
    throw error;
  }

  onAcknowledged(listener: () => void): void {
    this.#onAcknowledged = listener;
  }

  /** For Coterie's own handlers, which read `signal` for other purposes, and requeue unfinished work by themselves. */
  trust(): void {
    this.#isTrusted = true;
  }

  /** Whether the holder has read `signal`, and the loss of the message has aborted it. */
  get mayHaveStopped(): boolean {
    return this.#isLost && this.#lost !== undefined && !this.#isTrusted;
  }

  get hasSucceeded(): boolean {
    return this.#ending?.how === "acknowledged" && !this.#isOverdue && this.#reports?.areStored !== false;
  }

  /** Whether this message was delivered only because that attempt was lost. */
  repeats({ id, queue, attempt }: HeldMessage<Body>): boolean {
    return (
      id === this.id &&
      queue === this.queue &&
      attempt < this.attempt &&
      this.attempt - attempt <= this.#losses
    );
  }

  get hasWritten(): boolean {
    return this.#reports?.hasChunks === true;
  }

  /** Acknowledges the message with the result of an earlier attempt that has succeeded. */
  acknowledgeFor(earlier: HeldMessage<Body>): Promise<void> {
    const { attempt: _, ...ending } = earlier.#ending!;
    this.#onAcknowledged = earlier.#onAcknowledged;
    return this.#settle(ending);
  }

  lose(): void {
    this.#isLost = true;
    withoutContext(() => this.#lost?.abort(this.#error()));
  }

  /** Whether the group deletes the message, however its holder settles it. */
  get isCancelled(): boolean {
    return this.#isCancelled;
  }

  /** Whether a later put has replaced the message, so that it should not start. A handler that has started runs on. */
  get isSuperseded(): boolean {
    return this.#isSuperseded;
  }

  supersede(): void {
    this.#isSuperseded = true;
  }

  cancel(): void {
    this.#isCancelled = true;
    this.#lost ??= new AbortController();
    withoutContext(() => this.#lost?.abort(new DeliveryCancelledError(this.queue, this.id, nounOf(this))));
  }

  /** Resolves when the handler's `work` has ended, or was abandoned. */
  occupy(work: Promise<void>, isClosing: () => boolean): Promise<void> {
    return this.#handlers?.track(this, work, isClosing) ?? work;
  }

  timeOut(): void {
    this.#handlers?.abandon(this);
    this.#isOverdue = true;
    this.#isLostToLimit = !this.#isLost;
    this.lose();
  }

  #error(): Error {
    return new DeliveryLostError(this.queue, this.id, this.attempt, false, this.#isLostToLimit, nounOf(this));
  }
}

/** For the workers of jobs, which requeue unfinished work by themselves. Resolves when the handler's `work` no longer takes a slot. `work` must not reject. */
export function occupySlot<Body>(
  message: Delivery<Body>,
  work: Promise<void>,
  isClosing: () => boolean = () => false,
): Promise<void> {
  if (!(message instanceof HeldMessage)) return work;
  message.trust();
  return message.occupy(work, isClosing);
}

/** Calls the listener once the group has counted the acknowledgement of this delivery. The listener must not throw. */
export function onAcknowledged<Body>(message: Delivery<Body>, listener: () => void): void {
  (message as HeldMessage<Body>).onAcknowledged(listener);
}

export function childOutcomeOf({ id, isDone, result, reason, error }: Outcome): ChildOutcome {
  const value = result === "" ? undefined : bodies.decode(bytesOf(result));
  return {
    id,
    isDone,
    result: value,
    reason: isDone && reason === "" ? undefined : shownReason(reason),
    ...causeOf(error),
  };
}

/** Work that was done counts as done, even if its result cannot be sent. */
function encoded(
  value: unknown,
  bytesMax: number = limits.resultBytesMax,
): Pick<Ending, "result" | "reason"> {
  if (value === undefined) return {};
  try {
    const result = bodies.encode(value);
    if (result.length <= bytesMax) return { result };
    return { reason: `the result has ${result.length} bytes, more than ${bytesMax}` };
  } catch (error) {
    return { reason: reasonOf(error) };
  }
}
