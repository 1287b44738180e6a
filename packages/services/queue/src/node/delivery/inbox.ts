import { type Host, StoppedError } from "@coterie/node-kit";
import type { Chosen } from "@coterie/options";
import type { Cancel, Clock, Wait } from "@coterie/ports";
import { ChangeWaiter, SessionKeeper, SessionRequests, waitForGroup } from "@coterie/service-kit/internal";
import type { Result, Wanted } from "../../core/commands.ts";
import { hasKeyLimits } from "../../core/keys/key-limits.ts";
import { hasLimits, type QueueSettings } from "../../core/settings/settings.ts";
import { errorOf, isDenial } from "../../errors.ts";
import type { QueuesLog, QueuesOptions, Sessions } from "../../options.ts";
import { capitalized, nounOf, nounOfStored } from "../nouns.ts";
import { lostAttemptsMaxDefault, lostReason } from "../retries/lost-attempts.ts";
import { Declarer } from "../sessions/declarer.ts";
import type { InboxView } from "../views.ts";
import { AckBatcher, closingMs } from "./ack-batcher.ts";
import { type Delivered, HeldMessage } from "./delivery.ts";
import { Handlers } from "./handlers.ts";
import { WorkerPools } from "./worker-pool.ts";

/** A consumer on this node: a call that waits for one message, or a handler. */
export interface Receiver extends Wanted {
  /** Must not throw, and must not take long. */
  readonly receive: (message: HeldMessage<unknown>) => void;
  /** Called if the queue has no message now. */
  readonly none?: () => void;
  /** Called if the group has taken a message back from this receiver, because it was held for too long. */
  readonly overdue?: (message: HeldMessage<unknown>) => void;
  /** Called if there will be no more messages. */
  readonly fail: (error: Error) => void;
}

const timedMin = 100;
const parkedMs = 3_600_000;
/** The time between renewals while the group searches for a message that crashes its consumers. */
const signOfLifeMs = 220;
const warnEveryMs = 60_000;

/**
 * Receives this process's messages. Each receiver is announced to the group once per session. The group then delivers messages as
 * they arrive. A node sees its deliveries when it applies the log, and a client gets them from its gateway.
 */
export class Inbox {
  readonly #host: Host;
  readonly #view: InboxView;
  readonly #log: QueuesLog;
  readonly #timeoutMs: number;
  readonly #sessions: Sessions;
  readonly #receivers: SessionRequests<Receiver>;
  readonly acks: AckBatcher;
  readonly declarer: Declarer;
  readonly pools: WorkerPools = new WorkerPools();
  readonly #handlers: Handlers;
  readonly #held: Map<number, HeldMessage<unknown>> = new Map();
  /** Deliveries with a time limit, until the group has ended them. */
  readonly #timed: Map<
    number,
    { readonly held: HeldMessage<unknown>; readonly receiver: Receiver; readonly turn: number }
  > = new Map();
  /** The size of `#timed` at which the deliveries that have ended are removed from it. */
  #timedMax = timedMin;
  /** Reports that a held message was settled or lost. */
  readonly #released: ChangeWaiter;
  /** The consumers of `notify` that are open, or whose handlers still run. */
  readonly consumers: Set<{ close(wait: Wait): Promise<void>; stop(): void }> = new Set();
  /** Messages that were delivered while this node did not know whether its session still existed. */
  #late: Delivered[] = [];
  #last = 0;
  /** The number of the group's latest delivery at the time of the last renewal. */
  #delivered = 0;
  /** Why there will be no more messages. */
  #failure: Error | undefined;
  #isDrained = false;
  #cancelSignOfLife: Cancel | undefined;
  #warnedAt = Number.NEGATIVE_INFINITY;

  constructor(
    host: Host,
    view: InboxView,
    log: QueuesLog,
    { leaseMs, timeoutMs }: Pick<Chosen<QueuesOptions>, "leaseMs" | "timeoutMs">,
  ) {
    const { id: client, epoch, clock } = host;
    this.#host = host;
    this.#view = view;
    this.#log = log;
    this.#timeoutMs = timeoutMs;
    this.#released = new ChangeWaiter(clock);
    this.#handlers = new Handlers(host, (queue) => this.#holdMsOf(queue));
    const { supports } = view;
    this.#sessions = new SessionKeeper({
      log,
      clock,
      leaseMs,
      commands: {
        open: () => ({ type: "open", client, epoch, leaseMs, supports, at: Math.round(clock.wall()) }),
        opened: (result) => (result.refused === undefined ? this.#read(result.values) : errorOf(result, "")),
        // If this node's state is outdated, the node does not see its deliveries. So it lets its lease expire.
        renew: (session) =>
          view.hasSeen(this.#delivered) ? { type: "renew", session, supports } : undefined,
        renewed: (result) => (result.refused === undefined ? this.#read(result.values) : undefined),
        close: (session) => ({ type: "close", session }),
      },
      events: {
        extended: (delivered = this.#delivered) => {
          this.#delivered = delivered;
          view.onSession?.(this.#sessions.session);
          this.declarer.send();
          this.#receivers.repeat();
          this.#receiveLate();
        },
        lapsed: () => {
          for (const message of this.#held.values()) message.lose();
        },
        ended: () => {
          view.onSession?.(undefined);
          this.#held.clear();
          // The group no longer enforces the time limits of these attempts.
          for (const { held } of this.#timed.values())
            this.#handlers.abandon(held, this.#holdMsOf(held.queue));
          this.#timed.clear();
          this.#late = [];
          this.#onReleased();
        },
        refused: (error) => {
          this.#sessions.pause();
          this.#failAll(error);
        },
        failed: (error) => {
          this.#failure = error;
          this.#failAll(error);
        },
      },
      isFinal: (error) => error instanceof StoppedError || isDenial(error),
      onDemand: view.hold && { isNeeded: () => this.#isUsed || !this.acks.isIdle, hold: view.hold },
    });
    this.#receivers = new SessionRequests(
      () => this.#appliedSession,
      (session, number, receiver) => this.#announce(session, number, receiver),
    );
    this.acks = new AckBatcher(log, clock, timeoutMs, this.#sessions);
    this.declarer = new Declarer(log, () => (this.#failure ? undefined : this.#sessions.session));
  }

  /** Returns the value of an `open` or a `renew`. */
  #read([value, isUrgent]: readonly number[]): number {
    if (isUrgent) this.#renewSoon();
    return value!;
  }

  #renewSoon(): void {
    if (this.#failure) return;
    this.#cancelSignOfLife ??= this.clock.wake(this.clock.now() + signOfLifeMs, () => {
      this.#cancelSignOfLife = undefined;
      this.#sessions.renewNow();
    });
  }

  #holdMsOf(queue: string): number {
    const { holdMsMax = 0 } = this.settingsOf(queue) ?? {};
    return Number.isFinite(holdMsMax) ? holdMsMax : 0;
  }

  /** Undefined while this node's copy of the state is older than the session: the node would not see its deliveries. */
  get #appliedSession(): number | undefined {
    const { session } = this.#sessions;
    return session !== undefined && this.#view.hasSession(session) ? session : undefined;
  }

  /** Whether this node's lease is valid, so that its messages cannot have been redelivered to others. */
  get isAlive(): boolean {
    return this.#sessions.isAlive;
  }

  get host(): Host {
    return this.#host;
  }

  get clock(): Clock {
    return this.#host.clock;
  }

  metrics(): Record<string, number> {
    return { heldHere: this.holds, abandonedHandlers: this.#handlers.lingering };
  }

  get holds(): number {
    return this.#held.size;
  }

  settingsOf(queue: string): QueueSettings | undefined {
    return this.#view.settingsOf(queue);
  }

  /** Rejects a message that has crashed or blocked too many processes, and returns whether it did. */
  rejectIfLostTooOften<Body>(message: HeldMessage<Body>): boolean {
    const { lostAttemptsMax = lostAttemptsMaxDefault, deadLetters } = this.settingsOf(message.queue) ?? {};
    if (message.lostAttempts < lostAttemptsMax) return false;
    // A dead letter that failed again would be deleted. It stays in its queue instead.
    const isKept = message.death !== undefined && deadLetters === null;
    const retryAfterMs = isKept ? parkedMs : Number.POSITIVE_INFINITY;
    message.reject({ reason: lostReason, retryAfterMs }).catch(() => {});
    if (isKept)
      this.warn(
        `${capitalized(nounOf(message))} ${message.id} stays in ${message.queue}, and is not processed: ${lostReason}`,
        message.queue,
        message.id,
      );
    return true;
  }

  warn(text: string, queue: string, id?: number): void {
    this.#host.warn(text, { queue, ...(id !== undefined && { id }) });
  }

  /** Returns the receiver's number, for `cancel`. */
  add(receiver: Receiver): number {
    const number = ++this.#last;
    // The caller does not know the receiver's number yet, so the callback must run later.
    if (this.#failure) void Promise.resolve(this.#failure).then((error) => this.#fail(number, error));
    else this.#sessions.start();
    this.#receivers.add(number, receiver);
    this.#tellUse();
    return number;
  }

  /** Tells the group that the receiver's pool has changed. */
  announceAgain(number: number): void {
    const receiver = this.#receivers.get(number);
    if (this.#receivers.delete(number)) this.#receivers.add(number, receiver!);
  }

  async #announce(session: number, consumer: number, receiver: Receiver): Promise<void> {
    if (this.#failure || this.#isDrained) return;
    const { queue, prefetch, wants, mayWait, pool } = receiver;
    const command = {
      type: "consume",
      session,
      consumer,
      queue,
      prefetch,
      wants,
      mayWait,
      ...(pool && { pool, version: 10 as const }),
    } as const;
    this.acks.flush();
    let result: Result;
    try {
      result = await this.#log.propose(command, { timeoutMs: this.#timeoutMs, endsAtSilence: true });
    } catch (error) {
      if (isDenial(error)) return this.#fail(consumer, error as Error);
      throw error;
    }
    if (result.refused === "session") this.#sessions.end(session);
    // A call that wants one message waits for its turn: it is announced again after the next renewal.
    else if (result.refused === "full" && wants === 1) throw errorOf(result, queue);
    else if (result.refused !== undefined) this.#fail(consumer, errorOf(result, queue));
    else if (!mayWait && result.values.length === 0) {
      this.#remove(consumer);
      receiver.none?.();
    }
  }

  /** Returns whether the receiver existed. */
  #remove(number: number): boolean {
    const existed = this.#receivers.delete(number);
    this.#tellUse();
    return existed;
  }

  #onReleased(): void {
    this.#released.onChange();
    this.#tellUse();
  }

  #tellUse(): void {
    this.#view.onUse?.(this.#isUsed);
  }

  get #isUsed(): boolean {
    return this.#receivers.size > 0 || this.#held.size > 0;
  }

  /** Must be called if a client has learned that the group has ended its session. */
  onEnded(session: number): void {
    this.#sessions.end(session);
  }

  #fail(number: number, error: Error): void {
    const receiver = this.#receivers.get(number);
    this.#remove(number);
    receiver?.fail(error);
  }

  #failAll(error: Error): void {
    for (const number of [...this.#receivers.numbers]) this.#fail(number, error);
  }

  /** Must be called when the group has delivered a message to any node. */
  onDelivered(message: Delivered): void {
    if (message.session !== this.#sessions.session) return;
    // A member that has fallen behind sees the delivery late. Another node may have processed the message in the meantime.
    if (this.#sessions.isAlive) this.#receive(message);
    else this.#late.push(message);
  }

  /** Must be called when the group has taken a message back from any node. */
  onOverdue({ id, attempt }: Pick<Delivered, "id" | "attempt">): void {
    const { held, receiver } = this.#timed.get(id) ?? {};
    if (held?.attempt !== attempt) return;
    this.#timed.delete(id);
    this.#release(held);
    held.timeOut();
    receiver?.overdue?.(held);
  }

  /** Must be called when a message that any node holds was cancelled. */
  onCancelled({ id, attempt }: Pick<Delivered, "id" | "attempt">): void {
    const held = this.#held.get(id);
    if (held?.attempt === attempt) held.cancel();
    this.#late = this.#late.map((late) => (late.id === id ? { ...late, isCancelled: true } : late));
  }

  /** Must be called when a message that any node holds was superseded. */
  onSuperseded({ id, attempt }: Pick<Delivered, "id" | "attempt">): void {
    const held = this.#held.get(id);
    if (held?.attempt === attempt) held.supersede();
  }

  /** Must be called when the state was replaced. */
  onRestored(): void {
    // After a full disk, the state may be older than a delivery.
    for (const { held, turn } of this.#timed.values())
      if (!held.isSettled && this.#view.hasSeen(turn) && !this.#isCurrent(held)) this.onOverdue(held);
  }

  #isCurrent({ id, attempt }: HeldMessage<unknown>): boolean {
    return this.#view.holderOf(id, attempt) !== 0;
  }

  #release(message: HeldMessage<unknown>): void {
    if (this.#held.get(message.id) === message) this.#held.delete(message.id);
    this.#onReleased();
  }

  #watch(held: HeldMessage<unknown>, receiver: Receiver, turn: number): void {
    this.#timed.set(held.id, { held, receiver, turn });
    if (this.#timed.size < this.#timedMax) return;
    for (const [id, timed] of this.#timed) if (!this.#isCurrent(timed.held)) this.#timed.delete(id);
    this.#timedMax = timedMin + 2 * this.#timed.size;
  }

  /** Accepts late deliveries after a renewal, which confirms that messages still held by this session are valid. */
  #receiveLate(): void {
    for (const message of this.#late.splice(0))
      if (this.#view.holderOf(message.id, message.attempt) === message.session) this.#receive(message);
  }

  /** Whether the receiver would get further messages, even if the group learned of an ending only later. */
  #hasRoom(number: number): boolean {
    const receiver = this.#receivers.get(number);
    if (receiver === undefined || 2 * (this.#held.size + this.acks.size + 1) > receiver.prefetch)
      return false;
    return receiver.pool === undefined && !this.isLimited(receiver.queue);
  }

  /** Whether the time of a held message runs, or the message counts against a limit. */
  isLimited(queue: string): boolean {
    const settings = this.settingsOf(queue);
    if (settings === undefined) return false;
    return Number.isFinite(settings.holdMsMax) || hasLimits(settings) || hasKeyLimits(settings);
  }

  #receive(message: Delivered): void {
    const receiver = this.#receivers.get(message.consumer);
    const held = new HeldMessage(
      message,
      this.acks,
      (ended) => this.#release(ended),
      () => this.#hasRoom(message.consumer),
      this.#handlers,
    );
    if (receiver === undefined) {
      // The receiver gave up before the message arrived. The group does not know this yet, or the `cancel` command was lost.
      void held.requeue().catch(() => {});
      void this.#cancel(message.consumer);
      return;
    }
    held.limitAttempts(message.attemptsMax || this.settingsOf(message.queue)?.attemptsMax);
    this.#held.set(message.id, held);
    if (message.availableAt !== 0) this.#watch(held, receiver, message.turn);
    if (receiver.wants === 1) this.#receivers.delete(message.consumer);
    if (message.losses) this.#onLostBefore(message, message.losses.count);
    receiver.receive(held);
  }

  #onLostBefore({ id, queue, body }: Delivered, count: number): void {
    this.#renewSoon();
    if (count < 2 || this.clock.now() < this.#warnedAt + warnEveryMs) return;
    this.#warnedAt = this.clock.now();
    const noun = nounOfStored(body);
    this.warn(
      `${capitalized(noun)} ${id} of ${queue} was lost with its process ${count} times in a row. Such ${noun}s start one after another, to find out whether one of them causes the crashes.`,
      queue,
    );
  }

  /** Removes a receiver, which keeps its messages. Resolves once the group has confirmed the removal, or after a timeout. */
  async cancel(number: number): Promise<void> {
    if (this.#remove(number)) await this.#cancel(number);
  }

  async #cancel(consumer: number): Promise<void> {
    const { session } = this.#sessions;
    if (session === undefined) return;
    // The process may exit once its consumer is closed.
    this.acks.flush();
    // If this command is lost, the next message for the consumer triggers another `cancel` command.
    const timeoutMs = Math.min(closingMs, this.#timeoutMs);
    await waitForGroup(this.#host, this.#log, timeoutMs, () =>
      this.#log.propose({ type: "cancel", session, consumer }, { timeoutMs }),
    );
  }

  /** Takes no more messages, and waits until the held messages are settled. Interrupts those that remain after the wait. */
  async drain({ signal, timeoutMs }: Wait & { readonly timeoutMs: number }, error?: Error): Promise<void> {
    const deadline = this.clock.now() + timeoutMs;
    const closed = [...this.consumers].map((consumer) => consumer.close({ signal, timeoutMs }));
    this.#failure ??= error;
    this.#isDrained = true;
    for (const number of [...this.#receivers.numbers]) {
      if (error === undefined) {
        // The caller goes on waiting.
        closed.push(this.#cancel(number));
        continue;
      }
      const receiver = this.#receivers.get(number)!;
      void this.cancel(number);
      receiver.fail(error);
    }
    await Promise.all(closed);
    // The remaining messages came from `get`, `poll` or a loop.
    while (this.#held.size > 0 && !signal?.aborted && this.clock.now() < deadline)
      await this.#released.next([signal], deadline);
    for (const message of [...this.#held.values()]) message.interrupt().catch(() => {});
  }

  async close(error: () => Error): Promise<void> {
    this.#failure = error();
    this.#cancelSignOfLife?.();
    this.#handlers.close();
    this.#failAll(this.#failure);
    for (const consumer of this.consumers) consumer.stop();
    // Tries to settle the remaining deliveries, for as long as an election may take.
    const settlingMs = Math.min(2 * closingMs, this.#timeoutMs);
    await waitForGroup(this.#host, this.#log, settlingMs, () => this.acks.sent(), settlingMs);
    this.acks.close(error);
    // Other nodes get the remaining messages now.
    for (const message of this.#held.values()) message.lose();
    this.#held.clear();
    this.#onReleased();
    this.#view.onSession?.(undefined);
    await waitForGroup(this.#host, this.#log, closingMs, () => this.#sessions.close(closingMs));
  }
}
