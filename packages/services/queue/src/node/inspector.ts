import type { ReadOptions } from "@coterie/log-engine";
import type { ErrorInfo } from "@coterie/node-kit";
import { chooseOptions, OptionError } from "@coterie/options";
import type { Clock } from "@coterie/ports";
import { values } from "@coterie/state-machine";
import { bytesOf } from "../core/body.ts";
import type { BasicCounts, Query } from "../core/commands.ts";
import { retentionOf } from "../core/history/life.ts";
import {
  type Cursor,
  type Description,
  type Findings,
  type Inspected,
  type Inspection,
  type MessageState,
  places,
  states,
} from "../core/inspection.ts";
import { limits } from "../core/limits.ts";
import { customIdOf, type Death, placeOf } from "../core/message.ts";
import type { Origins } from "../core/settings/origins.ts";
import { unlimited, version7Settings } from "../core/settings/settings.ts";
import { NoQueueError } from "../errors.ts";
import {
  type CurrentOptions,
  checkId,
  type ListMessagesOptions,
  type ListQueuesOptions,
  pageTable,
  type QueuesLog,
} from "../options.ts";
import { type ChildOutcome, childOutcomeOf } from "./delivery/delivery.ts";
import { lostAttemptsMaxDefault, shownDeath, shownReason } from "./retries/lost-attempts.ts";
import { causeOf } from "./retries/stored-error.ts";

/** The number of a queue's messages in each state. */
export interface Counts extends BasicCounts {
  /** The part of `waiting` that waits for a delay or for a retry. */
  readonly delayed: number;
  readonly isPaused: boolean;
  /** The time since the oldest message in any state was put. Undefined without messages, or if `putAt` is unknown. */
  readonly oldestAgeMs: number | undefined;
}

/** A message in any state. */
export interface MessageInfo<Body = unknown> {
  readonly id: number;
  /** The option `id` of the put. */
  readonly customId?: string;
  /** The queue that contains the message now: for a dead letter, the dead-letter queue. */
  readonly queue: string;
  readonly state: MessageState;
  readonly body: Body;
  /** The size of the encoded body. */
  readonly bytes: number;
  readonly priority: number;
  readonly key: string | undefined;
  readonly subject: string | undefined;
  /** How often the message was delivered, in all queues. */
  readonly attempt: number;
  /** How many deliveries in this queue have failed. */
  readonly failures: number;
  /** The reason for the latest rejection. */
  readonly reason: string | undefined;
  /** The error of the latest failure, with its stack and causes. */
  readonly cause?: ErrorInfo;
  /** For a dead letter: why the message failed, and in which queue. */
  readonly death: Death | undefined;
  /** When the message was put, by the clock of the node that put it. Undefined if the stored message has no such time. */
  readonly putAt: Date | undefined;
  /** The remaining delay. */
  readonly dueInMs: number | undefined;
  /** The node that holds the message. */
  readonly heldBy: string | undefined;
  /** For a child in a flow: the id of the message that waits for it. */
  readonly parent?: number;
  /** For a parent in a flow: how many of its children have not ended. */
  readonly childrenLeft?: number;
  /** For a parent in a flow: how its children have ended so far. Only `inspect` returns this. */
  readonly outcomes?: readonly ChildOutcome[];
}

export interface MessagesPage<Body = unknown> {
  readonly messages: readonly MessageInfo<Body>[];
  /** Pass this cursor as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined;
}

export interface QueueInfo {
  readonly name: string;
  readonly counts: Counts;
  /** The name of the queue's dead-letter queue; null if it keeps no dead letters. */
  readonly deadLetters: string | null;
  /** The option with this name, if it is set. */
  readonly failureQueue?: string;
}

export interface QueuesPage {
  readonly queues: readonly QueueInfo[];
  /** Pass this name as `after` to get the next page. Undefined on the last page. */
  readonly next: string | undefined;
}

const bodies = values<unknown>();

/** Reads queues and messages without changing them. */
export class Inspector {
  readonly #log: QueuesLog;
  readonly #clock: Clock;
  /** Log time minus the time of this node's clock, at the latest command. */
  #offsetMs = 0;
  /** In a client: its gateway's wall clock minus its own. */
  wallOffsetMs = 0;

  constructor(log: QueuesLog, clock: Clock, logTime: number) {
    this.#log = log;
    this.#clock = clock;
    this.onChange(logTime);
  }

  /** Must be called whenever the state has changed. */
  onChange(logTime: number): void {
    this.#offsetMs = logTime - this.#clock.now();
  }

  /** An estimate of the log time, which the state shows only at each command. */
  get logTime(): number {
    return this.#clock.now() + this.#offsetMs;
  }

  async counts(queue: string, read: ReadOptions): Promise<Counts> {
    return this.#countsOf(await this.#describe(queue, read));
  }

  async options(queue: string, read: ReadOptions): Promise<CurrentOptions> {
    const {
      subjects = [],
      forwards: _,
      ageingSince: __,
      isBytesMaxChosen: _chosen,
      declared: _declared,
      ...settings
    } = (await this.#describe(queue, read)).settings;
    return {
      ...unlimited,
      ...version7Settings,
      jitter: 0,
      lostAttemptsMax: lostAttemptsMaxDefault,
      ...settings,
      ...retentionOf(settings),
      subjects: [...subjects],
    } as CurrentOptions;
  }

  async origins(queue: string, read: ReadOptions): Promise<Origins> {
    const found = await this.#read({ type: "origins", queue }, read);
    if (found === null) throw new NoQueueError(queue);
    return found;
  }

  async queues({ after, limit, search, ...read }: ListQueuesOptions): Promise<QueuesPage> {
    const page = chooseOptions("list", { after, limit, search }, pageTable);
    const { queues, next } = await this.#read({ type: "list-queues", ...page }, read);
    const infos = queues.map((queue) => {
      const { deadLetters, failureQueue } = queue.settings;
      return {
        name: queue.name,
        counts: this.#countsOf(queue),
        deadLetters,
        ...(failureQueue && { failureQueue }),
      };
    });
    return { queues: infos, next };
  }

  async message(id: number, read: ReadOptions): Promise<MessageInfo | null> {
    checkId(id);
    const found = await this.#read({ type: "inspect", id }, read);
    const outcomes = found?.message.children?.outcomes.map(childOutcomeOf) ?? [];
    return found && { ...this.#infoOf(found), ...(outcomes.length > 0 && { outcomes }) };
  }

  async messages(
    queue: string,
    { state, key, after, limit, ...read }: ListMessagesOptions,
  ): Promise<MessagesPage> {
    const page = chooseOptions("list", { after, limit }, pageTable);
    if (key !== undefined && typeof key !== "string")
      throw new OptionError(`key must be a string, not ${String(key)}.`);
    const query = { queue, key, wanted: statesOf(state), after: cursorOf(page.after), limit: page.limit };
    const { messages, next } = await this.#page({ type: "list-messages", ...query }, read);
    return {
      messages: messages.map((message) => this.#infoOf(message)),
      next: next && [next.place, next.id, next.priority, next.key].join(":"),
    };
  }

  /** A query with a key may end before its page is full. The search then continues after a turn of the event loop. */
  async #page(
    query: Extract<Inspection, { readonly type: "list-messages" }>,
    read: ReadOptions,
  ): Promise<NonNullable<Findings["list-messages"]>> {
    const clock = this.#clock;
    const deadline = clock.now() + (read.timeoutMs ?? Number.POSITIVE_INFINITY);
    const messages: Inspected[] = [];
    for (let { after } = query; ;) {
      const found = await this.#read({ ...query, after, limit: query.limit - messages.length }, read);
      if (found === null) throw new NoQueueError(query.queue);
      messages.push(...found.messages);
      after = found.next;
      const bytes = messages.reduce((sum, { message }) => sum + message.body.length, 0);
      const isFull = messages.length === query.limit || bytes >= limits.pageBytes;
      if (after === undefined || isFull || clock.now() >= deadline) return { messages, next: after };
      await new Promise<void>((resolve) => clock.wake(clock.now() + 1, resolve));
    }
  }

  async #describe(queue: string, read: ReadOptions): Promise<Description> {
    const found = await this.#read({ type: "describe", queue }, read);
    if (found === null) throw new NoQueueError(queue);
    return found;
  }

  #read<Asked extends Inspection>(query: Asked, read: ReadOptions): Promise<Findings[Asked["type"]]> {
    return this.#log.read(query as unknown as Query, read) as Promise<never>;
  }

  #countsOf({ counts, oldestPutAt }: Description): Counts {
    const oldestAgeMs =
      oldestPutAt === 0
        ? undefined
        : Math.max(0, Math.round(this.#clock.wall() + this.wallOffsetMs - oldestPutAt));
    return { ...counts, oldestAgeMs };
  }

  #infoOf({ message, heldBy }: Inspected): MessageInfo {
    const { id, queue, body, attempt, failures, putAt } = message;
    const death = shownDeath(message.death);
    const { priority, key, availableAt } = message.onward ?? message;
    const state = states[placeOf(message)];
    const leftMs = Math.max(0, Math.round(availableAt - this.logTime));
    return {
      id,
      queue,
      state,
      body: bodies.decode(bytesOf(body)),
      bytes: body.length,
      priority,
      key: key || undefined,
      subject: message.subject || undefined,
      attempt,
      failures,
      reason: shownReason(message.reason) || death?.reason,
      ...causeOf(message.error),
      death,
      putAt: putAt === 0 ? undefined : new Date(putAt),
      dueInMs: state === "held" || availableAt === 0 ? undefined : leftMs,
      heldBy,
      ...(customIdOf(message) && { customId: customIdOf(message) }),
      ...(message.parent !== 0 && { parent: message.parent }),
      ...(message.children !== null && { childrenLeft: message.children.left }),
    };
  }
}

function statesOf(state: ListMessagesOptions["state"]): readonly MessageState[] | undefined {
  if (state === undefined) return undefined;
  const wanted = [state].flat();
  if (wanted.every((one) => Object.values(states).includes(one))) return wanted;
  throw new OptionError(
    `state must be "ready", "delayed", "blocked", "held" or a list of these, not ${String(state)}.`,
  );
}

function cursorOf(text: string): Cursor | undefined {
  if (text === "") return undefined;
  const [, name, id, priority, key = ""] = /^(\w+):(\d+):(-?\d+):(.*)$/s.exec(text) ?? [];
  const place = places.find((one) => one === name);
  if (place === undefined) throw new OptionError("after must be the `next` of an earlier page of messages.");
  return { place, id: Number(id), priority: Number(priority), key };
}
