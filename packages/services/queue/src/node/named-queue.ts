import type { ReadOptions } from "@coterie/log-engine";
import { TimeoutError, type Waiting } from "@coterie/node-kit";
import { hookOf, isOwnHandler } from "@coterie/node-kit/internal";
import { OptionError } from "@coterie/options";
import type { Cancel, Wait } from "@coterie/ports";
import { rethrowAfter } from "@coterie/service-kit/internal";
import { values } from "@coterie/state-machine";
import type { Command, CommandOf, Peeked } from "../core/commands.ts";
import { limits } from "../core/limits.ts";
import type { Addition, Operation } from "../core/operations.ts";
import type { Origins } from "../core/settings/origins.ts";
import { NoQueueError, QueueInUseError, valuesOf } from "../errors.ts";
import {
  type CurrentOptions,
  checkCustomId,
  checkDelay,
  checkId,
  checkKeyOrder,
  checkName,
  checkWait,
  chooseQueueOptions,
  type ListMessagesOptions,
  type NotifyOptions,
  type PutOptions,
  type QueueOptions,
  type QueuesLog,
} from "../options.ts";
import type { Delivery, HeldMessage } from "./delivery/delivery.ts";
import type { Inbox } from "./delivery/inbox.ts";
import { type Consumer, type Handler, Worker } from "./delivery/worker.ts";
import type { Counts, Inspector, MessagesPage } from "./inspector.ts";
import type { Producer } from "./puts/producer.ts";
import { dueDate, dueOrderOf } from "./puts/put-commands.ts";
import { shownDeath } from "./retries/lost-attempts.ts";
import { missingWindows } from "./sessions/rate-windows.ts";

/** A message that `peek` has found. */
export interface WaitingMessage<Body>
  extends Pick<Delivery<Body>, "id" | "body" | "priority" | "key" | "subject" | "death"> {
  /** How often the message was delivered. */
  readonly attempt: number;
}

/** One queue. Bodies are JSON values, `Date`, `Map`, `Set`, `bigint`, `undefined` and `Uint8Array`. */
export interface Queue<Body = unknown> extends AsyncIterable<Delivery<Body>> {
  readonly name: string;
  /**
   * Resolves with the message's number once a majority has it on disk. Throws `QueueFullError`, `NoQueueError`, `OptionError`,
   * an error if the body cannot be encoded, and the log's errors. If `mayCommit` of an error is true, the message may have been
   * added. To make repeated calls safe, give each message an `id`.
   */
  put(body: Body, options?: PutOptions): Promise<number>;
  /** Puts all messages or none. */
  putAll(bodies: readonly Body[], options?: Omit<PutOptions, "id">): Promise<readonly number[]>;
  /** Waits for a message, by default without a time limit. Throws `TimeoutError` and `NoQueueError`. */
  get(wait?: Wait): Promise<Delivery<Body>>;
  /** Resolves with a message, or with null if the queue has none now. */
  poll(wait?: Wait): Promise<Delivery<Body> | null>;
  /** Calls the handler for each message, which is acknowledged when the handler has finished, and rejected if it throws. */
  notify(handler: Handler<Body>, options?: NotifyOptions<Delivery<Body>>): Consumer;
  /** Lists waiting messages in the order of delivery, and leaves them in the queue. */
  peek(options?: { readonly limit?: number } & ReadOptions): Promise<WaitingMessage<Body>[]>;
  /** Lists messages in pages, and leaves them in the queue. Throws `OptionError` and `NoQueueError`. */
  list(options?: ListMessagesOptions): Promise<MessagesPage<Body>>;
  counts(options?: ReadOptions): Promise<Counts>;
  /** The queue's current options. */
  options(options?: ReadOptions): Promise<CurrentOptions>;
  /** What has set each option. The others have their defaults. */
  origins(options?: ReadOptions): Promise<Origins>;
  /** Stops deliveries to all consumers. Puts continue, and held messages can be settled. Throws `QueueElsewhereError`. */
  pause(wait?: Wait): Promise<void>;
  resume(wait?: Wait): Promise<void>;
  /** Deletes up to 1,000 messages, and returns their ids. Skips messages that are held or not in this queue. */
  delete(ids: readonly number[], wait?: Wait): Promise<readonly number[]>;
  /**
   * Deletes a message, even if it is held. Its consumer's signal is then aborted, and the message keeps its place in the limits
   * until the consumer settles it. Returns false if the message is not in this queue.
   */
  cancel(id: number, wait?: Wait): Promise<boolean>;
  /** Cancels the messages with this option `id` in one step, and returns their numbers. It skips held ones unless `held` is set. */
  cancelByCustomId(
    customId: string,
    options?: Wait & { readonly held?: boolean },
  ): Promise<readonly number[]>;
  /** Moves up to 1,000 messages to another queue, with their due times, expiry and ids. Only dead letters are reset. Skips and returns ids like `delete`. */
  move(ids: readonly number[], to: string, wait?: Wait): Promise<readonly number[]>;
  /** Makes a message due after `delayMs` from now. Returns false if the message is held or not in this queue. */
  reschedule(id: number, delayMs: number, options?: Wait & Pick<PutOptions, "keyOrder">): Promise<boolean>;
  /** Deletes all waiting messages, and returns their number. Messages that consumers hold are not affected. */
  purge(wait?: Wait): Promise<number>;
  /** Moves all waiting messages to another queue, for instance to retry dead letters, and returns their number. They keep their expiry, as with `move`. */
  moveTo(queue: string, wait?: Wait): Promise<number>;
  /** Deletes all waiting messages and the queue. Throws `QueueInUseError`. */
  remove(wait?: Wait): Promise<void>;
}

export interface QueueParts {
  readonly log: QueuesLog;
  /** Callers that wait for a message, by the numbers of their receivers. */
  readonly gets: Waiting<Delivery | null>;
  readonly inbox: Inbox;
  readonly producer: Producer;
  readonly inspector: Inspector;
  readonly timeoutMs: number;
  /** Throws `AccessDeniedError` if a client knows that it may not consume the queue. */
  readonly demandConsumer?: (queue: string) => void;
}

const bodies = values<unknown>();

export class NamedQueue<Body> implements Queue<Body> {
  readonly name: string;
  readonly #parts: QueueParts;

  constructor(name: string, parts: QueueParts) {
    this.name = name;
    this.#parts = parts;
  }

  async put(body: Body, options: PutOptions = {}): Promise<number> {
    return (await this.#parts.producer.put(this.name, [body], options))[0]!;
  }

  async putAll(all: readonly Body[], options: Omit<PutOptions, "id"> = {}): Promise<readonly number[]> {
    if (!Array.isArray(all) || all.length > limits.putMax)
      throw new OptionError(`putAll takes a list of at most ${limits.putMax} bodies.`);
    if ("id" in options) throw new OptionError("putAll takes no id: put messages that have one with put.");
    return all.length === 0 ? [] : this.#parts.producer.put(this.name, all, options);
  }

  async get(wait: Wait = {}): Promise<Delivery<Body>> {
    checkWait("get", wait);
    const { signal, timeoutMs = Number.POSITIVE_INFINITY } = wait;
    return (await this.#take({ signal, timeoutMs }, true))!;
  }

  async poll(wait: Wait = {}): Promise<Delivery<Body> | null> {
    checkWait("poll", wait);
    const { signal, timeoutMs = this.#parts.timeoutMs } = wait;
    return this.#take({ signal, timeoutMs }, false);
  }

  async #take(wait: Wait & { readonly timeoutMs: number }, mayWait: boolean): Promise<Delivery<Body> | null> {
    const { inbox } = this.#parts;
    const deadline = inbox.clock.now() + wait.timeoutMs;
    for (let left = wait; ; left = { ...wait, timeoutMs: Math.max(0, deadline - inbox.clock.now()) }) {
      const message = await this.#receive(left, mayWait);
      if (message === null || !inbox.rejectIfLostTooOften(message as HeldMessage<Body>)) return message;
    }
  }

  async #receive(
    wait: Wait & { readonly timeoutMs: number },
    mayWait: boolean,
  ): Promise<Delivery<Body> | null> {
    wait.signal?.throwIfAborted();
    const { inbox, gets } = this.#parts;
    const number = inbox.add({
      queue: this.name,
      prefetch: 1,
      wants: 1,
      mayWait,
      receive: (message) => gets.answer(number, message),
      none: () => gets.answer(number, null),
      fail: (error) => gets.refuse(number, error),
    });
    const what = mayWait
      ? `The queue ${this.name} had no message`
      : `The group has not answered whether the queue ${this.name} has a message`;
    const timedOut = (_: number, timeoutMs: number): Error =>
      new TimeoutError(`${what} within ${timeoutMs} ms.`, { mayCommit: false });
    try {
      return (await gets.wait(number, wait, wait.timeoutMs, { timedOut })) as Delivery<Body> | null;
    } catch (error) {
      void inbox.cancel(number);
      throw error;
    }
  }

  notify(handler: Handler<Body>, options: NotifyOptions<Delivery<Body>> = {}): Consumer {
    this.#parts.demandConsumer?.(this.name);
    const { inbox } = this.#parts;
    const start = (): Consumer => new Worker(inbox, this.name, handler, options);
    const first = start();
    if (isOwnHandler(handler)) return first;
    return hookOf(inbox.host).reloader?.consumer(`the consumer of ${this.name}`, first, start) ?? first;
  }

  /** Yields one message at a time. The next step of the loop acknowledges the message; leaving the loop rejects it. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Delivery<Body>, never, void> {
    const { reloader } = hookOf(this.#parts.inbox.host);
    using loop = reloader?.loop(`the consumer of ${this.name}`, (wait) => this.get(wait));
    for (;;) {
      const message = (await (loop ?? this).get()) as HeldMessage<Body>;
      try {
        yield message;
        // A step that took too long fails its message, not the loop.
        if (!message.isSettled)
          await (message.mayHaveStopped ? message.requeue() : message.acknowledge()).catch((error) => {
            if (!message.isOverdue) throw error;
          });
      } finally {
        if (!message.isSettled) await message.reject({ reason: "the loop was left" }).catch(() => {});
      }
    }
  }

  async peek({
    limit = 100,
    ...read
  }: { readonly limit?: number } & ReadOptions = {}): Promise<WaitingMessage<Body>[]> {
    if (!(Number.isSafeInteger(limit) && limit >= 1 && limit <= limits.peekMax))
      throw new OptionError(
        `limit must be a whole number from 1 to ${limits.peekMax}, not ${String(limit)}.`,
      );
    const found = await this.#parts.log.read({ type: "peek", queue: this.name, limit }, read);
    if (found === null) throw new NoQueueError(this.name);
    return (found as readonly Peeked[]).map(({ body, key, subject, death, ...message }) => ({
      ...message,
      body: bodies.decode(body) as Body,
      key: key || undefined,
      subject: subject || undefined,
      death: shownDeath(death),
    }));
  }

  list(options: ListMessagesOptions = {}): Promise<MessagesPage<Body>> {
    return this.#parts.inspector.messages(this.name, options) as Promise<MessagesPage<Body>>;
  }

  counts(read: ReadOptions = {}): Promise<Counts> {
    return this.#parts.inspector.counts(this.name, read);
  }

  options(read: ReadOptions = {}): Promise<CurrentOptions> {
    return this.#parts.inspector.options(this.name, read);
  }

  origins(read: ReadOptions = {}): Promise<Origins> {
    return this.#parts.inspector.origins(this.name, read);
  }

  /** Tells the group that a worker runs this definition, until the result is called. */
  static declare<Body>(queue: Queue<Body>, options: QueueOptions): Cancel | undefined {
    if (!(#parts in queue)) return undefined;
    const { inbox, inspector } = queue.#parts;
    const { settings } = chooseQueueOptions(queue.name, options);
    return inbox.declarer.add(queue.name, { ...settings }, (declared) =>
      missingWindows(inspector, queue.name, declared),
    );
  }

  async pause(wait: Wait = {}): Promise<void> {
    await this.#operate({ type: "pause", queue: this.name, version: 2, isPaused: true }, wait);
  }

  async resume(wait: Wait = {}): Promise<void> {
    await this.#operate({ type: "pause", queue: this.name, version: 2, isPaused: false }, wait);
  }

  delete(ids: readonly number[], wait: Wait = {}): Promise<readonly number[]> {
    return this.#operate({ type: "delete-messages", queue: this.name, version: 2, ids }, wait);
  }

  async cancel(id: number, wait: Wait = {}): Promise<boolean> {
    checkId(id);
    checkWait("cancel", wait);
    const command: Addition = { type: "cancel-message", version: 7, queue: this.name, id };
    return valuesOf(await this.#parts.log.propose(command as unknown as Command, wait), this.name).length > 0;
  }

  async cancelByCustomId(
    customId: string,
    { held = false, ...wait }: Wait & { readonly held?: boolean } = {},
  ): Promise<readonly number[]> {
    checkCustomId(customId);
    checkWait("cancelByCustomId", wait);
    if (typeof held !== "boolean") throw new OptionError(`held must be true or false, not ${String(held)}.`);
    const command: Addition = { type: "cancel-id", version: 10, queue: this.name, customId, held };
    return valuesOf(await this.#parts.log.propose(command as unknown as Command, wait), this.name);
  }

  async move(ids: readonly number[], to: string, wait: Wait = {}): Promise<readonly number[]> {
    checkName(to);
    return this.#operate({ type: "move-messages", queue: this.name, version: 2, ids, to }, wait);
  }

  async reschedule(
    id: number,
    delayMs: number,
    options: Wait & Pick<PutOptions, "keyOrder"> & { readonly [dueDate]?: Date } = {},
  ): Promise<boolean> {
    const { keyOrder = "put", [dueDate]: date, ...wait } = options;
    checkId(id);
    checkDelay(delayMs);
    checkKeyOrder(keyOrder);
    checkWait("reschedule", wait);
    const { log, inbox } = this.#parts;
    const at = Math.round(inbox.clock.wall());
    const dueOrder = delayMs > 0 && dueOrderOf(at, date, delayMs);
    const about = { queue: this.name, delayMs: Math.max(0, delayMs), ...(dueOrder && { dueOrder }), at };
    const command: Operation | Addition =
      keyOrder === "put"
        ? { type: "reschedule", version: 2, ids: [id], ...about }
        : { type: "set-aside", version: 3, id, ...about };
    return valuesOf(await log.propose(command as unknown as Command, wait), this.name).length > 0;
  }

  async #operate(operation: Operation, wait: Wait): Promise<readonly number[]> {
    if (operation.type !== "pause") {
      const { ids } = operation;
      if (!Array.isArray(ids) || ids.length > limits.stepMax)
        throw new OptionError(`ids must be a list of at most ${limits.stepMax} numbers of messages.`);
      for (const id of ids) checkId(id);
    }
    return valuesOf(await this.#parts.log.propose(operation as unknown as Command, wait), this.name);
  }

  purge(wait: Wait = {}): Promise<number> {
    return this.#inSteps({ type: "purge", version: 1, queue: this.name }, wait);
  }

  async moveTo(to: string, wait: Wait = {}): Promise<number> {
    checkName(to);
    return this.#inSteps({ type: "move", version: 1, queue: this.name, to, afterId: 0 }, wait);
  }

  async #inSteps(command: CommandOf<"purge" | "move">, wait: Wait): Promise<number> {
    const step = async (cursor: object): Promise<readonly number[]> =>
      valuesOf(await this.#parts.log.propose({ ...command, ...cursor }, wait), this.name);
    for (let sum = 0, cursor = {}; ;) {
      const [count = 0, after] = await step(cursor).catch((error) => rethrowAfter(sum, error));
      sum += count;
      if (after === undefined ? count < limits.stepMax : after === 0) return sum;
      if (after !== undefined) cursor = { afterId: after };
    }
  }

  async remove(wait: Wait = {}): Promise<void> {
    const { consumers, held } = await this.counts(wait);
    if (consumers > 0 || held > 0) throw new QueueInUseError(this.name);
    const purged = await this.purge(wait);
    try {
      valuesOf(await this.#parts.log.propose({ type: "remove-queue", queue: this.name }, wait), this.name);
    } catch (error) {
      rethrowAfter(purged, error);
    }
  }
}
