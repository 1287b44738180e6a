import type { ReadOptions } from "@coterie/log-engine";
import { endsWithin } from "@coterie/node-kit";
import { OptionError, warnOfSetting } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { Found } from "../core/commands.ts";
import {
  checkClose,
  checkId,
  checkName,
  checkSubject,
  chooseQueueOptions,
  type Flow,
  type FlowOptions,
  type ListQueuesOptions,
  type PutOptions,
  type QueueOptions,
  type QueuesLog,
} from "../options.ts";
import type { History } from "./history/types.ts";
import type { MessageInfo, QueuesPage } from "./inspector.ts";
import { NamedQueue, type Queue, type QueueParts } from "./named-queue.ts";
import { shownDeath } from "./retries/lost-attempts.ts";
import type { Catalog } from "./views.ts";

/** One process's access to the queues of a group. */
export interface Queues extends AsyncDisposable {
  /** The replicated log, for its status and metrics. */
  readonly log: QueuesLog;
  /** The lives of messages, also after their end. */
  readonly history: History;
  /**
   * Opens the queue with this name, and creates it if it does not exist. The given options apply in both cases. Throws
   * `OptionError`, `GroupLimitError`, and the log's errors.
   */
  open<Body = unknown>(name: string, options?: QueueOptions & Wait): Promise<Queue<Body>>;
  /** Returns the queue with this name without creating it. If it does not exist, its calls throw `NoQueueError`. */
  existing<Body = unknown>(name: string): Queue<Body>;
  /**
   * Puts a copy of the message into every queue whose `subjects` match, or into no queue if one of them is full. Resolves with
   * the numbers of the copies once a majority has them on disk; the list is empty if no queue matches. Throws like `put`.
   */
  publish(subject: string, body: unknown, options?: PutOptions): Promise<readonly number[]>;
  /**
   * Puts a message with the messages that it waits for, or a list of such flows: all or none. Resolves with the numbers of the
   * messages, each parent before its children. The queues must exist. Throws `FlowConflictError`, and like `put`.
   */
  putFlow(flow: Flow | readonly Flow[], options?: FlowOptions): Promise<readonly number[]>;
  /** Finds a message; null if it was acknowledged or deleted. */
  find(id: number, options?: ReadOptions): Promise<Found | null>;
  /** Returns a message with its body and state; null if it was acknowledged or deleted. */
  inspect(id: number, options?: ReadOptions): Promise<MessageInfo | null>;
  /** Lists the queues with their counts, in pages sorted by name. */
  list(options?: ListQueuesOptions): Promise<QueuesPage>;
  /** The names of all queues. */
  names(options?: ReadOptions): Promise<readonly string[]>;
  /** Calls the listener whenever this node has applied a change to the queues. Returns a function that removes the listener. */
  onChange(listener: () => void): () => void;
  /**
   * Calls the listener every five seconds with the queues whose messages no consumer has taken since the last call, each with its
   * number of ready messages. Returns a function that removes the listener.
   */
  onUnserved(listener: (ready: ReadonlyMap<string, number>) => void): () => void;
  /**
   * Sets the group's limit for all messages and remembered ids together, in place of 1 GiB. A full group refuses only puts. Throws
   * `OptionError`, and the log's errors.
   */
  setLimit(bytesMax: number, wait?: Wait): Promise<void>;
  metrics(): Readonly<Record<string, number>>;
  /**
   * Takes no more messages, waits until this node has finished those that it holds, and disposes of the queues. After
   * `timeoutMs`, or when the signal is aborted, it aborts the signals of the remaining messages and requeues them without a
   * failure. The default timeout is that of `createQueues`. Disposing does not wait for handlers.
   */
  close(wait?: Wait): Promise<void>;
}

/** The methods that are the same on a node and in a client. */
export abstract class BaseQueues implements Queues {
  abstract readonly log: QueuesLog;
  abstract readonly history: History;
  protected abstract readonly parts: QueueParts;
  protected abstract readonly catalog: Catalog;
  readonly #opening: Map<string, { readonly done: Promise<unknown>; readonly isPlain: boolean }> = new Map();
  #closing: Promise<void> | undefined;

  abstract onChange(listener: () => void): () => void;
  abstract onUnserved(listener: (ready: ReadonlyMap<string, number>) => void): () => void;
  abstract setLimit(bytesMax: number, wait?: Wait): Promise<void>;
  abstract metrics(): Readonly<Record<string, number>>;
  protected abstract closedError(): Error;
  /** Called once. */
  protected abstract dispose(): Promise<void>;

  /** Whether a queue can be used without `open`. Throws `OptionError`. */
  knows(name: string): boolean {
    checkName(name);
    return this.catalog.has(this.catalog.nameHere(name), {});
  }

  async open<Body>(given: string, all: QueueOptions & Wait = {}): Promise<Queue<Body>> {
    checkName(given);
    const { signal, timeoutMs, ...options } = all ?? {};
    const wait = { signal, timeoutMs };
    signal?.throwIfAborted();
    const name = this.catalog.nameHere(given);
    if (Object.keys(options).length === 0 && this.catalog.has(name, options))
      return new NamedQueue<Body>(name, this.parts);
    const { settings } = chooseQueueOptions(name, options);
    // The dead-letter queue may belong to another cluster.
    if (settings.deadLetters && this.catalog.isElsewhere(settings.deadLetters))
      await this.open(settings.deadLetters, wait);
    if (!this.catalog.has(name, settings)) await this.#change(name, settings, wait);
    const keyConcurrencyMax =
      settings.keyConcurrencyMax ?? this.parts.inbox.settingsOf(name)?.keyConcurrencyMax;
    if (Number.isFinite(settings.keyRateMax) && keyConcurrencyMax === undefined)
      warnOfSetting(
        `${name} got keyRateMax without keyConcurrencyMax. By default, the jobs of one key run one at a time, whatever their rate. Also pass keyConcurrencyMax: 1 to keep their order, or Infinity to limit only the rate.`,
      );
    return new NamedQueue<Body>(name, this.parts);
  }

  /** Many calls may open a new queue at once. They wait for the first call, so that they usually need no command. */
  async #change(queue: string, settings: QueueOptions, wait: Wait): Promise<void> {
    const { clock } = this.parts.inbox;
    const { signal, timeoutMs = this.parts.timeoutMs } = wait;
    const earlier = this.#opening.get(queue);
    const isPlain = signal === undefined && wait.timeoutMs === undefined;
    let left = wait;
    if (earlier !== undefined) {
      const deadline = clock.now() + timeoutMs;
      // With the default timeout, the earlier call ends first, so this call needs no timer of its own.
      await (isPlain && earlier.isPlain
        ? earlier.done.catch(() => {})
        : endsWithin(clock, earlier.done, { signal, timeoutMs }));
      signal?.throwIfAborted();
      if (this.catalog.has(queue, settings)) return;
      left = { signal, timeoutMs: Math.max(0, deadline - clock.now()) };
    }
    const opening = { done: this.catalog.change(queue, settings, left), isPlain };
    this.#opening.set(queue, opening);
    try {
      await opening.done;
    } finally {
      if (this.#opening.get(queue) === opening) this.#opening.delete(queue);
    }
  }

  existing<Body>(name: string): Queue<Body> {
    checkName(name);
    return new NamedQueue<Body>(this.catalog.nameHere(name), this.parts);
  }

  async publish(subject: string, body: unknown, options: PutOptions = {}): Promise<readonly number[]> {
    checkSubject(subject);
    return this.parts.producer.publish(subject, body, options);
  }

  async putFlow(
    flow: Flow | readonly Flow[],
    { id, ...options }: FlowOptions = {},
  ): Promise<readonly number[]> {
    const isList = Array.isArray(flow);
    if (isList && id !== undefined)
      throw new OptionError("A list of flows takes no id: give each flow its own.");
    const flows: readonly Flow[] = isList ? flow : [id === undefined ? flow : { ...flow, id }];
    if (flows.length === 0) return [];
    return this.parts.producer.putFlows(flows, options, (name) => this.catalog.nameHere(name));
  }

  async find(id: number, options: ReadOptions = {}): Promise<Found | null> {
    checkId(id);
    const found = (await this.log.read({ type: "find", id }, options)) as Found | null;
    return found && { ...found, death: shownDeath(found.death) ?? null };
  }

  inspect(id: number, options: ReadOptions = {}): Promise<MessageInfo | null> {
    return this.parts.inspector.message(id, options);
  }

  list(options: ListQueuesOptions = {}): Promise<QueuesPage> {
    return this.parts.inspector.queues(options);
  }

  async names(options: ReadOptions = {}): Promise<readonly string[]> {
    return (await this.log.read({ type: "queues" }, options)) as readonly string[];
  }

  async close(wait: Wait = {}): Promise<void> {
    checkClose(wait);
    await this.finishWork(wait);
    await this[Symbol.asyncDispose]();
  }

  /** The first half of `close`. Puts still work afterwards. */
  async finishWork({ signal, timeoutMs = this.parts.timeoutMs }: Wait): Promise<void> {
    if (this.#closing === undefined) await this.parts.inbox.drain({ signal, timeoutMs }, this.closedError());
  }

  /** Like `finishWork`, for a node that leaves its group. Calls that wait for a message get none, and no error. */
  async stopReceiving({ signal, timeoutMs = this.parts.timeoutMs }: Wait): Promise<void> {
    if (this.#closing !== undefined) return;
    await this.parts.inbox.drain({ signal, timeoutMs });
    await this.whenSettled();
  }

  /** Resolves once the group has the outcomes of the deliveries that have ended. */
  async whenSettled(): Promise<void> {
    await this.parts.inbox.acks.sent();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing ??= this.dispose();
    return this.#closing;
  }
}
