import { Topics } from "@coterie/state-machine";
import { limits } from "./limits.ts";
import {
  asIncoming,
  asOutgoing,
  byTime,
  type Death,
  dueAt,
  type Message,
  placeOf,
  sizeOf,
  unheld,
} from "./message.ts";
import { Queue, type QueueSettings } from "./queue.ts";
import type { Session } from "./sessions.ts";
import { type Tree, tree } from "./tree.ts";

/** The replicated state. Queues, sessions, consumers and messages are records. Everything else is an index of these records. */
export class State {
  /** Log time of the latest command. */
  time = 0;
  lastId = 0;
  /** Counts all deliveries. */
  turn = 0;
  bytes = 0;
  readonly queues: Map<string, Queue> = new Map();
  readonly #subjects: Topics<Queue> = new Topics();
  /** Queues of other clusters. */
  readonly outgoing: Set<Queue> = new Set();
  /** The highest number that was received from each queue of another cluster, by the queue's origin name. */
  readonly received: Map<string, number> = new Map();
  readonly sessions: Map<number, Session> = new Map();
  readonly messages: Tree<number, Message> = tree((a, b) => a - b);
  /** Messages with a delay, expiry or time limit, sorted by time. */
  readonly #timers: Tree<Message> = tree(byTime);
  /** No lease ends before this log time. */
  nextExpiry: number = Number.POSITIVE_INFINITY;
  /** Queues that may have messages to deliver. Empty between commands. */
  readonly touched: Set<Queue> = new Set();
  /** Messages that the current command has delivered. */
  delivered: Message[] = [];

  /** The log time at which the next lease, delay, expiry or time limit ends. */
  get nextDue(): number {
    const timer = this.#timers.minKey();
    return Math.min(this.nextExpiry, timer ? dueAt(timer) : Number.POSITIVE_INFINITY);
  }

  /** The next message whose delay, expiry or time limit is over, if there is one. */
  get due(): Message | undefined {
    const timer = this.#timers.minKey();
    return timer && dueAt(timer) <= this.time ? timer : undefined;
  }

  /** Replaces a message record, and updates all indexes. `before` is undefined for a new message, `after` for a deleted one. */
  change(before: Message | undefined, after: Message | undefined): void {
    if (before !== undefined) this.#leave(before);
    if (before?.queue !== after?.queue) {
      if (before !== undefined) this.queues.get(before.queue)!.numbers.delete(before.id);
      if (after !== undefined) this.queues.get(after.queue)!.numbers.set(after.id, undefined);
    }
    if (after !== undefined) this.#enter(after);
    else if (before !== undefined) this.messages.delete(before.id);
    if (before !== undefined && before.key !== "") this.#advance(this.queues.get(before.queue)!, before.key);
  }

  #leave(message: Message): void {
    this.queues.get(message.queue)!.leave(message);
    this.bytes -= sizeOf(message);
    if (dueAt(message) < Number.POSITIVE_INFINITY) this.#timers.delete(message);
  }

  #enter(message: Message): void {
    const queue = this.queues.get(message.queue)!;
    this.messages.set(message.id, message);
    queue.enter(message);
    const place = placeOf(message);
    if (place === "ready" || place === "suspect") this.touched.add(queue);
    this.bytes += sizeOf(message);
    if (dueAt(message) < Number.POSITIVE_INFINITY) this.#timers.set(message, undefined);
  }

  /** Makes the next message with this key available, unless an earlier message with the key is not settled yet. */
  #advance(queue: Queue, key: string): void {
    if (queue.keys.has(key)) return;
    const next = queue.nextOf(key);
    if (next !== undefined) this.change(next, { ...next, isBehind: false });
  }

  /** Adds a message to a queue, or moves it there. The message waits behind earlier messages with the same key. */
  add(before: Message | undefined, message: Omit<Message, "isBehind">): void {
    const { settings, keys } = this.queues.get(message.queue)!;
    if (settings.forwards !== undefined) return this.#addOutgoing(before, message);
    const here = asIncoming(message);
    this.change(before, { ...here, isBehind: here.key !== "" && keys.has(here.key) });
  }

  /** The receiving cluster relies on increasing numbers, so a message that comes from another queue gets a new number. */
  #addOutgoing(before: Message | undefined, message: Omit<Message, "isBehind">): void {
    if (before !== undefined) this.change(before, undefined);
    const id = before === undefined ? message.id : ++this.lastId;
    this.change(undefined, { ...asOutgoing(message), id, isBehind: false });
  }

  /** The queue with this name, which is created with these settings if it does not exist. */
  queue(name: string, settings: QueueSettings): Queue {
    return this.queues.get(name) ?? this.#enterQueue(new Queue(name, settings));
  }

  #enterQueue(queue: Queue): Queue {
    const { forwards, subjects = [] } = queue.settings;
    this.queues.set(queue.name, queue);
    if (forwards !== undefined) this.outgoing.add(queue);
    for (const subject of subjects) this.#subjects.add(subject, queue);
    return queue;
  }

  changeQueue(queue: Queue, settings: QueueSettings): void {
    this.#forgetSubjects(queue);
    queue.settings = settings;
    this.#enterQueue(queue);
  }

  removeQueue(queue: Queue): void {
    this.#forgetSubjects(queue);
    this.queues.delete(queue.name);
    this.outgoing.delete(queue);
  }

  #forgetSubjects(queue: Queue): void {
    // A pattern may be listed twice.
    for (const subject of new Set(queue.settings.subjects)) this.#subjects.delete(subject, queue);
  }

  /** Sorted by name, because members may have the queues in different orders after restoring a snapshot. */
  queuesFor(subject: string): Queue[] {
    return [...this.#subjects.match(subject)].sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Turns the message into a dead letter, or deletes it if its queue keeps no dead letters. */
  bury(message: Message, reason: string): void {
    const { name, settings, totals } = this.queues.get(message.queue)!;
    totals.died++;
    if (settings.deadLetters === null) return this.change(message, undefined);
    this.queue(settings.deadLetters, forDeadLetters(settings));
    const death: Death = {
      queue: name,
      reason: reason.slice(0, limits.reasonLengthMax),
      attempts: message.attempt,
    };
    this.add(message, { ...message, ...fresh, queue: settings.deadLetters, death });
  }

  expire(message: Message): void {
    this.queues.get(message.queue)!.totals.expired++;
    this.change(message, undefined);
  }
}

/** Fields that are reset when a message enters another queue. */
export const fresh: Pick<Message, keyof typeof unheld | "failures" | "isSuspect" | "expiresAt" | "reason"> = {
  ...unheld,
  failures: 0,
  isSuspect: false,
  expiresAt: 0,
  reason: "",
};

/** The settings of a dead-letter queue. Its messages do not expire, and may be delivered any number of times. */
function forDeadLetters(settings: QueueSettings): QueueSettings {
  return {
    ...settings,
    attemptsMax: Number.POSITIVE_INFINITY,
    ttlMs: Number.POSITIVE_INFINITY,
    holdMsMax: Number.POSITIVE_INFINITY,
    deadLetters: null,
    forwards: undefined,
    subjects: [],
  };
}
