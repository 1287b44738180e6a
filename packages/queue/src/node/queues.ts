import {
  type Chosen,
  chooseOptions,
  Events,
  type Host,
  StoppedError,
  type Wait,
  Waiting,
} from "@coterie/host";
import type { ReadOptions } from "@coterie/log-engine";
import { LogClock, openGroup } from "@coterie/service-kit";
import type { Found } from "../core/commands.ts";
import { Machine } from "../core/machine.ts";
import { valuesOf } from "../errors.ts";
import {
  checkId,
  checkName,
  checkSubject,
  chooseQueueOptions,
  type ListQueuesOptions,
  type PutOptions,
  type QueueOptions,
  type QueuesLog,
  type QueuesOptions,
  queuesTable,
} from "../options.ts";
import { Clusters } from "./clusters.ts";
import { Forwarder } from "./forwarder.ts";
import { Inbox } from "./inbox.ts";
import { Inspector, type MessageInfo, type QueuesPage } from "./inspector.ts";
import { NamedQueue, type Queue, type QueueParts } from "./named-queue.ts";
import { Producer } from "./producer.ts";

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
  metrics(): Readonly<Record<string, number>>;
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
  readonly #followers: Disposable | undefined;
  readonly #measured: () => void;
  readonly #events: Events<{ change: undefined }> = new Events();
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
    const producer = new Producer(log, machine, clock, timeoutMs);
    const inspector = new Inspector(log, clock, machine.state.time);
    this.#parts = { log, gets: new Waiting(clock), inbox, producer, inspector, timeoutMs };
    this.#logClock = new LogClock(host, log, { type: "tick" }, () => machine.state);
    this.#clusters = new Clusters(host, log, options);
    this.#forwarder = new Forwarder(host, machine, log, this.#clusters);
    machine.onDelivered = (message) => inbox.onDelivered(message);
    machine.onChange = () => {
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
    const { settings, defaults } = chooseQueueOptions(name, options);
    // The dead-letter queue may belong to another cluster.
    if (settings.deadLetters && this.#clusters.isElsewhere(settings.deadLetters))
      await this.open(settings.deadLetters, wait);
    if (!this.#has(name, settings)) {
      const complete = { ...defaults, ...this.#clusters.forwardingOf(name) };
      const command = { type: "open-queue", queue: name, settings, defaults: complete } as const;
      valuesOf(await this.log.propose(command, wait), name);
    }
    return new NamedQueue<Body>(name, this.#parts);
  }

  existing<Body>(name: string): Queue<Body> {
    checkName(name);
    return new NamedQueue<Body>(this.#clusters.nameHere(name), this.#parts);
  }

  async publish(subject: string, body: unknown, options: PutOptions = {}): Promise<readonly number[]> {
    checkSubject(subject);
    return this.#parts.producer.publish(subject, body, options);
  }

  /** Whether the queue already exists with these settings, so that no command is needed. */
  #has(name: string, settings: QueueOptions): boolean {
    const current = this.#machine.state.queues.get(name)?.settings;
    if (current === undefined || (current.forwards === undefined && this.#clusters.isElsewhere(name)))
      return false;
    return Object.entries(settings).every(
      ([option, value]) => JSON.stringify(current[option as keyof QueueOptions]) === JSON.stringify(value),
    );
  }

  async find(id: number, options: ReadOptions = {}): Promise<Found | null> {
    checkId(id);
    return (await this.log.read({ type: "find", id }, options)) as Found | null;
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

  #numbers(): Record<string, number> {
    const { queues, messages, bytes, sessions } = this.#machine.state;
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
      sessions: sessions.size,
      heldHere: here,
      ...sums,
    };
  }

  metrics(): Readonly<Record<string, number>> {
    return { ...this.log.metrics(), ...this.#numbers() };
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    const error = (): Error => new StoppedError("The queues were closed on this node.");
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
