import {
  type Chosen,
  chooseOptions,
  Events,
  endsWithin,
  type Host,
  OptionError,
  StoppedError,
  type Wait,
  Waiting,
} from "@coterie/host";
import type { ReadOptions } from "@coterie/log-engine";
import { LogClock, openGroup } from "@coterie/service-kit";
import type { Found } from "../core/commands.ts";
import { limits } from "../core/limits.ts";
import { Machine } from "../core/machine.ts";
import { type QueueSettings, unlimited } from "../core/queue.ts";
import { QueueElsewhereError, valuesOf } from "../errors.ts";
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
  type QueuesOptions,
  queuesTable,
} from "../options.ts";
import { Clusters } from "./clusters.ts";
import { Downtime } from "./downtime.ts";
import { Forwarder } from "./forwarder.ts";
import { Inbox } from "./inbox.ts";
import { Inspector, type MessageInfo, type QueuesPage } from "./inspector.ts";
import { shownDeath } from "./lost-attempts.ts";
import { NamedQueue, type Queue, type QueueParts } from "./named-queue.ts";
import { Producer } from "./producer.ts";
import { fullestRatio } from "./room.ts";
import { Upgrade } from "./upgrade.ts";
import { Watchdog } from "./watchdog.ts";

/** One node's access to the queues of a group. */
export interface Queues extends AsyncDisposable {
  /** The replicated log, for its status and metrics. */
  readonly log: QueuesLog;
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
   * number of ready messages. Returns a function that removes the listener. The result of `createQueues` always has this method.
   */
  onUnserved?(listener: (ready: ReadonlyMap<string, number>) => void): () => void;
  metrics(): Readonly<Record<string, number>>;
  /**
   * Takes no more messages, waits until this node has finished those that it holds, and disposes of the queues. After
   * `timeoutMs`, or when the signal is aborted, it aborts the signals of the remaining messages and requeues them without a
   * failure. The default timeout is that of `createQueues`. Disposing does not wait for handlers.
   */
  close(wait?: Wait): Promise<void>;
}

/**
 * Starts this host's member of a group that holds queues. Resolves even if there is no majority yet; calls then wait for one.
 * Throws `OptionError`, and the log's errors.
 */
export async function createQueues(host: Host, options: QueuesOptions): Promise<Queues> {
  return openQueues(host, options, new Machine());
}

/** Like `createQueues`, with a state machine that the caller can inspect. */
export async function openQueues(host: Host, options: QueuesOptions, machine: Machine): Promise<QueuesNode> {
  const chosen = chooseOptions("createQueues", options, queuesTable);
  const { log: openLog, voters, votes, group, timeoutMs } = chosen;
  // With two journal writes at a time, messages wait less while the disk is still writing earlier entries.
  const settings = { votes, group, voters, stateMachine: machine, timeoutMs, journalWritesMax: 2 };
  const { log, followers } = await openGroup(host, openLog, settings);
  return new QueuesNode(host, machine, log, chosen, followers);
}

export class QueuesNode implements Queues {
  readonly log: QueuesLog;
  readonly #machine: Machine;
  readonly #parts: QueueParts;
  readonly #logClock: LogClock<{ readonly type: "tick" }>;
  readonly #clusters: Clusters;
  readonly #forwarder: Forwarder;
  readonly #downtime: Downtime;
  readonly #watchdog: Watchdog;
  readonly #followers: Disposable | undefined;
  readonly #measured: () => void;
  readonly #events: Events<{ change: undefined }> = new Events();
  readonly #opening: Map<string, { readonly done: Promise<unknown>; readonly isPlain: boolean }> = new Map();
  #closing: Promise<void> | undefined;

  /** `followers` serves nodes without a vote. */
  constructor(
    host: Host,
    machine: Machine,
    log: QueuesLog,
    options: Chosen<QueuesOptions>,
    followers?: Disposable,
  ) {
    const { clock } = host;
    const { timeoutMs } = options;
    this.log = log;
    this.#machine = machine;
    this.#followers = followers;
    const inbox = new Inbox(host, machine, log, options);
    const upgrade = new Upgrade(log, machine, clock, timeoutMs);
    const producer = new Producer(log, machine, clock, timeoutMs, upgrade);
    producer.onPropose = () => inbox.acks.flush();
    const inspector = new Inspector(log, clock, machine.state.time);
    this.#parts = { log, gets: new Waiting(clock), inbox, producer, inspector, upgrade, timeoutMs };
    this.#logClock = new LogClock(host, log, { type: "tick" }, () => machine.state);
    this.#clusters = new Clusters(host, log, options, (queue) => producer.demandRoomForDeadLetters(queue));
    this.#forwarder = new Forwarder(host, machine, log, this.#clusters);
    machine.onDelivered = (message) => inbox.onDelivered(message);
    machine.onOverdue = (message) => inbox.onOverdue(message);
    this.#watchdog = new Watchdog(host, machine, log, inbox, inspector);
    machine.onDied = (message, reason) => this.#watchdog.onDied(message, reason);
    machine.onRestored = () => inbox.onRestored();
    this.#downtime = new Downtime(host, machine, log, upgrade);
    if (options.votes) void this.#downtime.start();
    machine.onChange = () => {
      this.#downtime.onChange();
      producer.onChange();
      inspector.onChange(machine.state.time);
      this.#logClock.onChange();
      this.#forwarder.onChange();
      this.#events.emit("change", undefined);
    };
    this.#measured = host.measure?.("queue", () => this.#numbers()) ?? (() => {});
  }

  async open<Body>(given: string, all: QueueOptions & Wait = {}): Promise<Queue<Body>> {
    checkName(given);
    const { signal, timeoutMs, ...options } = all ?? {};
    const wait = { signal, timeoutMs };
    signal?.throwIfAborted();
    const name = this.#clusters.nameHere(given);
    // Tasks open their queue for each call.
    if (Object.keys(options).length === 0 && this.#has(name, options))
      return new NamedQueue<Body>(name, this.#parts);
    const { settings, defaults } = chooseQueueOptions(name, options);
    // The dead-letter queue may belong to another cluster.
    if (settings.deadLetters && this.#clusters.isElsewhere(settings.deadLetters))
      await this.open(settings.deadLetters, wait);
    if (!this.#has(name, settings)) await this.#change(name, settings, defaults, wait);
    return new NamedQueue<Body>(name, this.#parts);
  }

  /** Many calls may open a new queue at once. They wait for the first call, so that they usually need no command. */
  async #change(queue: string, settings: QueueOptions, defaults: QueueSettings, wait: Wait): Promise<void> {
    const { clock } = this.#parts.inbox;
    const { signal, timeoutMs = this.#parts.timeoutMs } = wait;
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
      if (this.#has(queue, settings)) return;
      left = { signal, timeoutMs: Math.max(0, deadline - clock.now()) };
    }
    const complete = { ...defaults, ...this.#clusters.forwardingOf(queue) };
    const command = {
      type: "open-queue",
      queue,
      defaults: complete,
      ...this.#versioned(queue, settings),
    } as const;
    const opening = { done: this.log.propose(command, left), isPlain };
    this.#opening.set(queue, opening);
    try {
      valuesOf(await opening.done, queue);
    } finally {
      if (this.#opening.get(queue) === opening) this.#opening.delete(queue);
    }
  }

  /** Settings of version 3 need all members. So the command has them only if it changes them. */
  #versioned(
    name: string,
    settings: QueueOptions,
  ): { readonly settings: QueueOptions; readonly version?: 3 } {
    const { isUpgraded } = this.#machine.state;
    const added = Object.entries(settings).filter(([option]) => option in unlimited);
    const isUsed = added.some(([option, value]) => value !== unlimited[option as keyof typeof unlimited]);
    if (isUsed && this.#clusters.isElsewhere(name)) throw new QueueElsewhereError(name);
    if (added.length > 0 && (isUsed || isUpgraded)) return { settings, version: 3 };
    return {
      settings: Object.fromEntries(Object.entries(settings).filter(([option]) => !(option in unlimited))),
    };
  }

  existing<Body>(name: string): Queue<Body> {
    checkName(name);
    return new NamedQueue<Body>(this.#clusters.nameHere(name), this.#parts);
  }

  async publish(subject: string, body: unknown, options: PutOptions = {}): Promise<readonly number[]> {
    checkSubject(subject);
    return this.#parts.producer.publish(subject, body, options);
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
    return this.#parts.producer.putFlows(flows, options, (name) => this.#clusters.nameHere(name));
  }

  /** Whether the queue already exists with these settings, so that no command is needed. */
  #has(name: string, settings: QueueOptions): boolean {
    const current = this.#machine.state.queues.get(name)?.settings;
    if (current === undefined || (current.forwards === undefined && this.#clusters.isElsewhere(name)))
      return false;
    return Object.entries(settings).every(
      ([option, value]) =>
        JSON.stringify({ ...unlimited, ...current }[option as keyof QueueOptions]) === JSON.stringify(value),
    );
  }

  async find(id: number, options: ReadOptions = {}): Promise<Found | null> {
    checkId(id);
    const found = (await this.log.read({ type: "find", id }, options)) as Found | null;
    return found && { ...found, death: shownDeath(found.death) ?? null };
  }

  inspect(id: number, options: ReadOptions = {}): Promise<MessageInfo | null> {
    return this.#parts.inspector.message(id, options);
  }

  list(options: ListQueuesOptions = {}): Promise<QueuesPage> {
    return this.#parts.inspector.queues(options);
  }

  async names(options: ReadOptions = {}): Promise<readonly string[]> {
    return (await this.log.read({ type: "queues" }, options)) as readonly string[];
  }

  onChange(listener: () => void): () => void {
    return this.#events.on("change", listener);
  }

  onUnserved(listener: (ready: ReadonlyMap<string, number>) => void): () => void {
    return this.#watchdog.events.on("unserved", listener);
  }

  #numbers(): Record<string, number> {
    const { queues, messages, bytes, sessions, lost } = this.#machine.state;
    const sums = { put: 0, acknowledged: 0, refused: 0, expired: 0, died: 0, held: 0 };
    for (const { totals, places } of queues.values()) {
      for (const name of Object.keys(totals) as (keyof typeof totals)[]) sums[name] += totals[name];
      sums.held += places.held.size;
    }
    const here = this.#parts.inbox.holds;
    return {
      queues: queues.size,
      messages: messages.size,
      bytes,
      bytesMax: limits.bytesMax,
      fullestRatio: fullestRatio(queues),
      sessions: sessions.size,
      heldHere: here,
      lost,
      ...sums,
    };
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.log.metrics(), ...this.#numbers() };
  }

  async close(wait: Wait = {}): Promise<void> {
    checkClose(wait);
    const { signal, timeoutMs = this.#parts.timeoutMs } = wait;
    if (this.#closing === undefined) await this.#parts.inbox.drain({ signal, timeoutMs }, closedError());
    await this[Symbol.asyncDispose]();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    const error = closedError;
    this.#downtime.close();
    this.#watchdog.close();
    this.#logClock.close();
    this.#forwarder.close();
    this.#clusters[Symbol.dispose]();
    this.#parts.producer.close(error);
    await this.#parts.inbox.close(error);
    this.#parts.gets.refuseAll(error);
    this.#measured();
    this.#followers?.[Symbol.dispose]();
    await this.log[Symbol.asyncDispose]();
  }
}

function closedError(): Error {
  return new StoppedError("The queues were closed on this node.");
}
