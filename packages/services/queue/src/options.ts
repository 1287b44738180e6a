import type { FollowedLog, ReadOptions } from "@coterie/log-engine";
import { type Host, isDate, isError } from "@coterie/node-kit";
import { chooseOptions, OptionError, type OptionTable, refuseUnknown } from "@coterie/options";
import type { NodeId, Wait } from "@coterie/ports";
import type * as kit from "@coterie/service-kit/internal";
import { checkTags } from "@coterie/service-kit/internal";
import type { Answer, Command, Query, Result } from "./core/commands.ts";
import { historyLimits } from "./core/history/life.ts";
import type { MessageState } from "./core/inspection.ts";
import { limits } from "./core/limits.ts";
import { type QueueSettings, unlimited, version7Settings } from "./core/settings/settings.ts";
import type { ConcurrencyLimit } from "./node/delivery/concurrency-limit.ts";
import { lostAttemptsMaxDefault } from "./node/retries/lost-attempts.ts";

/** The replicated log of the queues. */
export type QueuesLog = FollowedLog<Command, Result, Query, Answer>;

/** Opens a member of a replicated log: `createRaft`, for instance. */
export type OpenLog = kit.OpenLog<Command, Result, Query, Answer>;

/** Keeps this node's session. A renewal returns the number of the group's latest delivery. */
export type Sessions = kit.SessionKeeper<Command, Result, number>;

/** Another cluster that holds queues. */
export interface OtherCluster {
  /** The nodes of the cluster that run queues. */
  readonly nodes: readonly NodeId[];
  /** The name of the cluster's group of queues. Default: `queues`. */
  readonly group?: string;
  /**
   * The host that connects to these nodes. Clusters that run a consensus protocol reject connections from each other. To
   * connect them, use a separate host with its own `cluster` name. Default: the host of the queues.
   */
  readonly host?: Host;
}

/** Options of `createQueues`. Durations are in milliseconds. Every member must use the same options. */
export interface QueuesOptions {
  /** A function that opens a `ReplicatedLog`, such as `createRaft`. */
  readonly log: OpenLog;
  /** The initial members of the group, including this node unless it is non-voting. */
  readonly voters: readonly NodeId[];
  /**
   * `false` lets a majority of `voters` begin the group. A majority that has lost its folders then begins a second one, so pass it
   * only for a first start. Default: true.
   */
  readonly needsAllFounders?: boolean;
  /**
   * Set this to `false` for a non-voting node, which keeps a copy of the queues in memory, persists only the list of voters,
   * and forwards its commands to members. Default: true.
   */
  readonly votes?: boolean;
  /**
   * The folder in which a member keeps its messages and remembered ids, so that the backlog can be larger than memory. Members
   * may differ in this option, and non-voting nodes ignore it. Default: none; they are in memory.
   */
  readonly folder?: string | null;
  /** The name of the group. Default: `queues`. */
  readonly group?: string;
  /** The name by which other clusters address this cluster's queues. Default: none. */
  readonly cluster?: string | null;
  /**
   * The clusters that this cluster can send messages to. A string value routes through another cluster, as in `{ berlin: {
   * nodes: ["b1"] }, tokyo: "berlin" }`. Default: none.
   */
  readonly clusters?: Readonly<Record<string, OtherCluster | string>>;
  /** How long a process can be unresponsive before its messages are redelivered to other consumers. Default: 10,000. */
  readonly leaseMs?: number;
  /** The default timeout for calls. Default: 10,000. */
  readonly timeoutMs?: number;
}

const isClusterName = (value: unknown): boolean =>
  typeof value === "string" && /^[^@]{1,64}$/.test(value) && value.isWellFormed();

function areClusters(value: unknown): boolean {
  if (typeof value !== "object" || value === null) return false;
  const isRoute = (next: unknown): boolean =>
    typeof next === "string"
      ? Object.hasOwn(value, next)
      : Array.isArray((next as OtherCluster)?.nodes) && (next as OtherCluster).nodes.length > 0;
  return Object.entries(value).every(([name, next]) => isClusterName(name) && isRoute(next));
}

export const queuesTable: OptionTable<QueuesOptions> = {
  log: {
    is: [
      (value) => typeof value === "function",
      "be a function that opens a replicated log, such as createRaft",
    ],
  },
  voters: { is: [Array.isArray, "be a list of node ids"] },
  needsAllFounders: { default: true },
  votes: { default: true },
  folder: {
    default: null,
    is: [(value) => value === null || (typeof value === "string" && value !== ""), "be the path of a folder"],
  },
  group: { default: "queues" },
  cluster: {
    default: null,
    is: [(value) => value === null || isClusterName(value), "be a name without @, or null"],
  },
  clusters: {
    default: {},
    is: [
      areClusters,
      'give the nodes of each cluster, or the cluster that forwards to it: { berlin: { nodes: ["b1"] }, tokyo: "berlin" }',
    ],
  },
  leaseMs: { default: 10_000, min: 100, max: 3_600_000 },
  timeoutMs: { default: 10_000 },
};

/** Options of a queue, which all its users share. Durations in milliseconds, sizes in bytes. */
export interface QueueOptions {
  /** The number of failures after which a message is dead-lettered. Default: 5. */
  readonly attemptsMax?: number;
  /**
   * The number of attempts that crash or block their process after which a message is dead-lettered, even if `attemptsMax` is
   * higher. Default: 5.
   */
  readonly lostAttemptsMax?: number;
  /** The delay before a rejected message is redelivered. It doubles with each failure. Default: 1,000. */
  readonly backoffMs?: number;
  /** The maximum delay before a redelivery. Default: 3,600,000. */
  readonly backoffMsMax?: number;
  /** The largest share by which each back-off is shortened at random. Default: 0. */
  readonly jitter?: number;
  /** How long a consumer can hold a message before the attempt counts as failed. Default: no limit. */
  readonly holdMsMax?: number;
  /** How long a message can wait before it expires, unless it was put with its own `ttlMs`. Default: no limit. */
  readonly ttlMs?: number;
  /**
   * The maximum total size of the queue's messages, including 300 bytes of overhead each. Without this option, the queue may also
   * take half of the group's quota. Default: 268,435,456.
   */
  readonly bytesMax?: number;
  /** The dead-letter queue, which is `NAME.dead` by default. Set this to `null` to delete failed messages instead. */
  readonly deadLetters?: string | null;
  /** The minimum time for which a put's `id` is remembered. With 0, the id is free as soon as its message has ended. Default: 600,000. */
  readonly rememberMs?: number;
  /**
   * The subjects that the queue subscribes to. `*` matches one dot-separated word, and `#` matches any number of words.
   * Default: none.
   */
  readonly subjects?: readonly string[];
  /** The maximum number of messages held at one time, across all consumers. Default: no limit. */
  readonly concurrencyMax?: number;
  /** The maximum number of deliveries within any `rateWindowMs`, across all consumers. Default: no limit. */
  readonly rateMax?: number;
  /** The time window for `rateMax`. Default: 1,000. */
  readonly rateWindowMs?: number;
  /** Raises a waiting message's priority by one each time this interval passes. Default: no ageing. */
  readonly ageingMs?: number;
  /** The maximum number of messages with one key that are held at one time. With this option, the keys take turns. Default: 1. */
  readonly keyConcurrencyMax?: number;
  /** The maximum number of deliveries for one key within any `keyRateWindowMs`. With this option, the keys take turns. Default: no limit. */
  readonly keyRateMax?: number;
  /** The time window for `keyRateMax`. Default: 1,000. */
  readonly keyRateWindowMs?: number;
  /** The queue that gets a copy of each message that has failed permanently. Default: none. */
  readonly failureQueue?: string | null;
  /** How long the history keeps a message after its end. If you set only `keepMax`, it keeps it for seven days. Default: 0. */
  readonly keepMs?: number;
  /** The maximum number of ended messages that the history keeps for this queue. Default: 100,000. */
  readonly keepMax?: number;
}

const isName = (value: unknown): boolean =>
  typeof value === "string" && value !== "" && value.length <= limits.nameLengthMax && value.isWellFormed();

const areSubjects = (value: unknown): boolean =>
  Array.isArray(value) && value.length <= limits.subjectsMax && value.every(isName);

const name = `a string of 1 to ${limits.nameLengthMax} characters`;

export const queueTable: OptionTable<QueueOptions> = {
  attemptsMax: { default: 5, min: 1, max: Number.POSITIVE_INFINITY, whole: true },
  lostAttemptsMax: { default: lostAttemptsMaxDefault, min: 1, max: Number.POSITIVE_INFINITY, whole: true },
  backoffMs: { default: 1_000, min: 0 },
  backoffMsMax: { default: 3_600_000, min: 0 },
  jitter: { default: 0, min: 0, max: 1 },
  holdMsMax: { default: Number.POSITIVE_INFINITY },
  ttlMs: { default: Number.POSITIVE_INFINITY },
  bytesMax: { default: limits.queueBytesMax },
  deadLetters: { is: [(value) => value === null || isName(value), `be ${name}, or null`] },
  rememberMs: { default: 600_000, min: 0 },
  subjects: { default: [], is: [areSubjects, `be a list of at most ${limits.subjectsMax} subjects`] },
  concurrencyMax: { default: Number.POSITIVE_INFINITY, min: 1, max: Number.POSITIVE_INFINITY, whole: true },
  rateMax: { default: Number.POSITIVE_INFINITY, min: 1, max: Number.POSITIVE_INFINITY, whole: true },
  rateWindowMs: { default: 1_000, min: 1, max: 86_400_000 },
  ageingMs: { default: Number.POSITIVE_INFINITY, min: 1, max: Number.POSITIVE_INFINITY },
  keyConcurrencyMax: { default: 1, min: 1, max: Number.POSITIVE_INFINITY, whole: true },
  keyRateMax: { default: Number.POSITIVE_INFINITY, min: 1, max: Number.POSITIVE_INFINITY, whole: true },
  keyRateWindowMs: { default: 1_000, min: 1, max: 86_400_000 },
  failureQueue: {
    default: null,
    is: [
      (value) => value === null || (isName(value) && !String(value).includes("@")),
      `be ${name} without @, or null`,
    ],
  },
  keepMs: { default: 0, min: 0, max: Number.POSITIVE_INFINITY },
  keepMax: { default: historyLimits.keepMax, min: 1, max: Number.POSITIVE_INFINITY, whole: true },
};

/** The options of an existing queue. */
export type CurrentOptions = Required<QueueOptions>;

/** `@coterie/tasks` names the options that come from a job's definition, and the overrides that end. */
export type DeclaredOptions = QueueOptions & {
  readonly declared?: QueueOptions | undefined;
  readonly reset?: readonly string[] | undefined;
};

/** The given options, and the complete options of a new queue. Throws `OptionError`. */
export function chooseQueueOptions(
  queue: string,
  { declared, reset, ...given }: DeclaredOptions,
): { readonly settings: QueueOptions; readonly defaults: QueueSettings } {
  const deadLetters = given.deadLetters === undefined ? `${queue}.dead` : given.deadLetters;
  const chosen = Object.entries(chooseOptions("open", { ...given, deadLetters }, queueTable));
  const settings: Record<string, unknown> = Object.fromEntries(
    chosen.filter(([name]) => given[name as keyof QueueOptions] !== undefined),
  );
  if (declared) settings.declared = chooseQueueOptions(queue, declared).settings;
  if (reset !== undefined) {
    if (!(Array.isArray(reset) && reset.every((option) => Object.hasOwn(queueTable, option))))
      throw new OptionError(`reset must be a list of options, such as ["rateMax"], not ${String(reset)}.`);
    settings.reset = [...new Set(reset)];
  }
  if (given.failureQueue === queue)
    throw new OptionError(`The failureQueue of ${queue} must be another queue.`);
  // A queue has the other settings only once they were chosen, which some rules tell apart from their defaults.
  const defaults = Object.fromEntries(
    chosen.filter(([name]) => !(name in unlimited || name in version7Settings || name === "jitter")),
  );
  return { settings, defaults: defaults as unknown as QueueSettings };
}

/** Options of a put. Durations in milliseconds. */
export interface PutOptions extends Wait {
  /** Messages with the same key are delivered one at a time, in the order in which they were put. Default: none. */
  readonly key?: string | undefined;
  /** Messages with a higher priority are delivered first. A whole number. Default: 0. */
  readonly priority?: number | undefined;
  /** How long the message waits before it can be delivered. A negative delay means now. Default: 0. */
  readonly delayMs?: number | undefined;
  /** The time at which the message becomes due, as an alternative to `delayMs`. Default: immediately. */
  readonly at?: Date | undefined;
  /**
   * With `put`, a delayed or postponed message holds up the later ones of its key. With `due`, it does not. `priority` is like
   * `due`, and the message's priority also counts within its key.
   * Default: `put`, but a job holds up no others before it is first due.
   */
  readonly keyOrder?: "put" | "due" | "priority" | undefined;
  /** How long the message may wait before it is deleted. Default: the queue's `ttlMs`. */
  readonly ttlMs?: number | undefined;
  /** Makes the put idempotent: a message with the same id is added only once. Default: none. */
  readonly id?: string | undefined;
  /** How long this `id` is remembered after the put; 0 frees it when the message ends. Default: the queue's `rememberMs`. */
  readonly rememberMs?: number | undefined;
  /** Replaces the waiting message with the same `id`. If that message is held or has ended, adds a new one, and the old one is never retried. Default: false. */
  readonly replace?: boolean | undefined;
  /** With `replace`: the longest delay, counted from the first of the calls that have replaced each other. Default: no limit. */
  readonly delayMsMax?: number | undefined;
  /** The number of failures after which this message is dead-lettered. Default: the queue's `attemptsMax`. */
  readonly attemptsMax?: number | undefined;
  /** Up to 10 texts of 100 characters, by which `history.search` finds the message. Default: none. */
  readonly tags?: readonly string[] | undefined;
  /** Sets the queue's `keepMs` to seven days, unless the queue has that option. Default: false. */
  readonly keep?: boolean | undefined;
  /** How long the history keeps this message after its end. Default: the queue's `keepMs`. */
  readonly keepMs?: number | undefined;
  /**
   * What to do if the queue is full: `wait` up to `timeoutMs` for space, or `refuse` the message immediately. Default:
   * `wait`.
   */
  readonly whenFull?: "wait" | "refuse" | undefined;
}

/** A message and the messages that it waits for. */
export interface Flow extends Omit<PutOptions, keyof Wait | "whenFull"> {
  readonly queue: string;
  readonly body: unknown;
  /** The message is delivered once each of its children has been acknowledged, has become a dead letter, or was deleted. */
  readonly children?: readonly Flow[] | undefined;
}

/** Options of `putFlow`. `id` is the id of the root of a single flow. */
export type FlowOptions = Pick<PutOptions, keyof Wait | "whenFull" | "id">;

const putNames = [
  "key",
  "priority",
  "delayMs",
  "at",
  "keyOrder",
  "ttlMs",
  "id",
  "rememberMs",
  "replace",
  "delayMsMax",
  "attemptsMax",
  "tags",
  "keep",
  "keepMs",
  "whenFull",
  "signal",
  "timeoutMs",
] as const;

const waitNames = ["signal", "timeoutMs"] as const;

export function checkWait(call: string, wait: Wait | undefined): void {
  refuseUnknown(call, wait, waitNames);
  checkTimeout(wait?.timeoutMs ?? 0);
}

function checkTimeout(timeoutMs: unknown): void {
  if (typeof timeoutMs !== "number" || Number.isNaN(timeoutMs))
    throw new OptionError(`timeoutMs must be a number from 0 on, not ${shown(timeoutMs)}.`);
}

/** Quotes strings, so that an error message distinguishes "1" from 1. */
function shown(value: unknown): string {
  return typeof value === "string" ? JSON.stringify(value) : String(value);
}

// The functions below throw `OptionError` for unknown and invalid options.

export function checkPut(options: PutOptions): void {
  refuseUnknown("put", options, putNames);
  checkTimeout(options.timeoutMs ?? 0);
  const { key, priority = 0, delayMs = 0, ttlMs, id, whenFull = "wait" } = options;
  if (key !== undefined && !isName(key)) throw new OptionError(`key must be ${name}, not ${String(key)}.`);
  if (id !== undefined) checkCustomId(id);
  if (!Number.isSafeInteger(priority))
    throw new OptionError(`priority must be a whole number, not ${shown(priority)}.`);
  checkDelay(delayMs);
  checkKeyOrder(options.keyOrder);
  checkReplace(options);
  const { attemptsMax = 1 } = options;
  if (!isAttemptsMax(attemptsMax))
    throw new OptionError(`attemptsMax must be a whole number from 1, not ${shown(attemptsMax)}.`);
  const { tags, keep = false, keepMs = 0, rememberMs = 0 } = options;
  if (tags !== undefined) checkTags(tags);
  if (typeof keep !== "boolean") throw new OptionError(`keep must be true or false, not ${shown(keep)}.`);
  if (!(typeof keepMs === "number" && keepMs >= 0))
    throw new OptionError(`keepMs must be a number from 0 on, not ${shown(keepMs)}.`);
  if (!(Number.isFinite(rememberMs) && rememberMs >= 0))
    throw new OptionError(`rememberMs must be a number from 0 on, not ${shown(rememberMs)}.`);
  if (options.at !== undefined) {
    if (!(isDate(options.at) && Number.isFinite(options.at.getTime())))
      throw new OptionError(`at must be a valid Date, not ${String(options.at)}.`);
    if (options.delayMs !== undefined) throw new OptionError("Pass either at or delayMs, not both.");
  }
  if (ttlMs !== undefined && !(typeof ttlMs === "number" && ttlMs > 0))
    throw new OptionError(`ttlMs must be a number above 0, not ${shown(ttlMs)}.`);
  if (!["wait", "refuse"].includes(whenFull))
    throw new OptionError(`whenFull must be "wait" or "refuse", not ${String(whenFull)}.`);
}

function checkReplace({ replace = false, id, delayMsMax }: PutOptions): void {
  if (typeof replace !== "boolean")
    throw new OptionError(`replace must be true or false, not ${shown(replace)}.`);
  if (replace && id === undefined)
    throw new OptionError("replace needs an id, which names the message to replace.");
  if (delayMsMax === undefined) return;
  if (!(typeof delayMsMax === "number" && delayMsMax >= 0))
    throw new OptionError(`delayMsMax must be a number from 0 on, not ${shown(delayMsMax)}.`);
  if (!replace) throw new OptionError("delayMsMax limits a debounce, so it needs the option replace.");
}

export function isAttemptsMax(value: number): boolean {
  return value === Number.POSITIVE_INFINITY || (Number.isSafeInteger(value) && value >= 1);
}

export function checkKeyOrder(keyOrder: unknown = "put"): void {
  if (keyOrder !== "put" && keyOrder !== "due" && keyOrder !== "priority")
    throw new OptionError(`keyOrder must be "put", "due" or "priority", not ${String(keyOrder)}.`);
}

export function checkName(queue: unknown): void {
  if (!isName(queue)) throw new OptionError(`A queue's name must be ${name}, not ${String(queue)}.`);
}

export function checkCustomId(id: unknown): void {
  if (!isName(id)) throw new OptionError(`id must be ${name}, not ${String(id)}.`);
}

export function checkId(id: number): void {
  if (!(Number.isSafeInteger(id) && id >= 1))
    throw new OptionError(`id must be a message's number, a whole number from 1, not ${shown(id)}.`);
}

export function checkDelay(delayMs: number): void {
  if (!Number.isFinite(delayMs))
    throw new OptionError(`delayMs must be a finite number, not ${shown(delayMs)}.`);
}

/** Checks the options of a call that closes something, which must not fail halfway. */
export function checkClose(wait: Wait): void {
  checkWait("close", wait);
  const { timeoutMs = 0 } = wait;
  if (!(typeof timeoutMs === "number" && timeoutMs >= 0))
    throw new OptionError(`timeoutMs must be a number from 0 on, not ${shown(timeoutMs)}.`);
}

export function checkSubject(subject: unknown): void {
  if (!isName(subject)) throw new OptionError(`subject must be ${name}, not ${String(subject)}.`);
  if ((subject as string).split(".").some((word) => word === "*" || word === "#"))
    throw new OptionError(
      `${subject} is a pattern. Publish under a single subject; only the subjects of queues may have * and #.`,
    );
}

/** Options of a rejection. */
export interface RejectOptions {
  /** How long the message waits before it is redelivered; `Infinity` makes it a dead letter. Default: the queue's back-off. */
  readonly retryAfterMs?: number | undefined;
  /** A human-readable reason, which is stored with a dead letter. Only the first 1,000 characters are kept. */
  readonly reason?: string | undefined;
  /** The error behind the rejection. Its name, message, code, stack and causes are stored with the message. Default: none. */
  readonly cause?: unknown;
}

export interface RequeueOptions extends Wait {
  /** How long the message waits before it is redelivered. Default: 0. */
  readonly delayMs?: number | undefined;
}

/** For a method of a delivery. `promise.catch(requeue)` passes an error, whose fields are no mistakes. */
export function checkSettling(call: string, options: Wait | undefined, names: readonly string[] = []): void {
  if (!isError(options)) refuseUnknown(call, options, [...names, ...waitNames]);
}

export function checkRejection(options: RejectOptions & Wait): void {
  checkSettling("reject", options, ["retryAfterMs", "reason", "cause"]);
  const { retryAfterMs, reason } = options;
  if (retryAfterMs !== undefined && !(typeof retryAfterMs === "number" && retryAfterMs >= 0))
    throw new OptionError(`retryAfterMs must be a number from 0 on, not ${shown(retryAfterMs)}.`);
  if (reason !== undefined && typeof reason !== "string")
    throw new OptionError(`reason must be a string, not ${String(reason)}.`);
}

/** Options of a consumer. */
export interface NotifyOptions<Message> {
  /** How many messages the consumer processes at a time. Default: 1. */
  readonly concurrency?: number;
  /** A limit that can change, and that consumers can share. It replaces `concurrency` and `prefetch`. Default: none. */
  readonly concurrencyLimit?: ConcurrencyLimit | undefined;
  /** How many messages the consumer may hold, including those that wait on its node. Default: `concurrency`. */
  readonly prefetch?: number;
  /** Called with each error of the handler, before the message is rejected. Default: the process prints a warning. */
  readonly onError?: (error: unknown, message: Message) => void;
  /** Chooses the delay after each failure. `Infinity` makes the message a dead letter. Default: the queue's back-off. */
  readonly retryAfterMs?: (error: unknown, message: Message) => number | undefined;
}

export const notifyTable: OptionTable<
  Omit<NotifyOptions<never>, "onError" | "retryAfterMs" | "concurrencyLimit">
> = {
  concurrency: { default: 1, min: 1, max: limits.prefetchMax, whole: true },
  prefetch: { default: 1, min: 1, max: limits.prefetchMax, whole: true },
};

interface PageOptions {
  /** `next` of the previous page. Default: the first page. */
  readonly after?: string | undefined;
  /** The maximum number of entries, up to 1,000. Default: 100. */
  readonly limit?: number | undefined;
}

export interface ListQueuesOptions extends PageOptions, ReadOptions {
  /** Lists only queues whose names contain this text. Default: all. */
  readonly search?: string | undefined;
}

export interface ListMessagesOptions extends PageOptions, ReadOptions {
  /** Lists only messages in these states, in the order of delivery. Default: all messages, by id. */
  readonly state?: MessageState | readonly MessageState[] | undefined;
  /** Lists only messages with this key. With `state`, the call may read all messages in those states. Default: all messages. */
  readonly key?: string | undefined;
}

const isText = [(value: unknown): boolean => typeof value === "string", "be a string"] as const;

export const pageTable: OptionTable<Omit<ListQueuesOptions, keyof ReadOptions>> = {
  after: { default: "", is: isText },
  limit: { default: 100, min: 1, max: limits.peekMax, whole: true },
  search: { default: "", is: isText },
};
