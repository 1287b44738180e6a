// The fields that clients may send. A gateway refuses all others, and adds the times, versions and defaults by itself.

import { OptionError } from "@coterie/options";
import { checkTags } from "@coterie/service-kit/internal";
import {
  type Check,
  decoded,
  type Fields,
  fieldsOf,
  flag,
  listOf,
  oneOf,
  optional,
  text,
  whole,
} from "@coterie/service-kit/internal/gateway";
import type { FlowPut } from "../../core/flows/flows.ts";
import { historyLimits, lifeStates } from "../../core/history/life.ts";
import { places, states } from "../../core/inspection.ts";
import { limits } from "../../core/limits.ts";
import { definitionsMax } from "../../core/sessions/declarations.ts";
import { checkName, checkSubject, isAttemptsMax, queuesTable, queueTable } from "../../options.ts";

const never = Number.POSITIVE_INFINITY;

const checked =
  (check: (value: unknown) => void): Check =>
  (_, value) => {
    check(value);
    return value;
  };

const is =
  (what: string, isValid: (value: never) => boolean): Check =>
  (name, value) => {
    if (!isValid(value)) throw new OptionError(`${name} must be ${what}.`);
    return value;
  };

const between = (min: number, max: number): Check =>
  is(
    `a number from ${min} to ${max}`,
    (value: unknown) => typeof value === "number" && value >= min && value <= max,
  );
const count = (max: number): Check =>
  is(
    `a whole number from 1 to ${max}`,
    (value: number) => Number.isSafeInteger(value) && value >= 1 && value <= max,
  );
const bytes = (max: number): Check =>
  is(`at most ${max} bytes`, (value: unknown) => value instanceof Uint8Array && value.length <= max);
const record =
  (fields: Fields): Check =>
  (name, value) =>
    fieldsOf(name, value, fields);
const wholeNumber: Check = is("a whole number", Number.isSafeInteger);
const duration = between(0, Number.MAX_VALUE);
const dueOrder = optional(duration);
const anyText = text(never);
const queue = checked(checkName);
const tags = checked(checkTags);

/** Readers decode these values. */
const encoded =
  (max: number): Check =>
  (name, value) => {
    decoded(name, bytes(max)(name, value));
    return value;
  };

const put = {
  body: bytes(limits.bytesMax),
  priority: optional(wholeNumber),
  key: optional(queue),
  delayMs: optional(duration),
  dueAt: optional(wholeNumber),
  dueOrder,
  ttlMs: optional(between(Number.MIN_VALUE, never)),
  id: optional(queue),
  isAside: optional(oneOf(true)),
  keepsTurn: optional(oneOf(true)),
  attemptsMax: optional(is("a whole number from 1", isAttemptsMax)),
  replace: optional(oneOf(true)),
  delayMsMax: optional(duration),
  keyPriority: optional(wholeNumber),
  tags: optional(tags),
  keep: optional(oneOf(true)),
  awaitedBy: optional(anyText),
  keepMs: optional(between(0, never)),
  rememberMs: optional(duration),
};

const owns = optional(record({ continues: optional(whole) }));
const flowPuts = listOf(record({ ...put, queue, parent: optional(whole), owns }), limits.putMax);

const flows: Check = (name, value) => {
  let total = 0;
  const flow: Check = (_, sent) => {
    const puts = flowPuts(name, sent) as FlowPut[];
    const fits = ({ parent, id, replace }: FlowPut, i: number): boolean =>
      i === 0
        ? parent === undefined && !(replace && puts.length > 1)
        : parent !== undefined && parent < i && id === undefined;
    total += puts.length;
    if (puts.length === 0 || total > limits.putMax || !puts.every(fits))
      throw new OptionError(
        `${name} must be trees of at most ${limits.putMax} messages, each parent before its children.`,
      );
    return puts;
  };
  return listOf(flow, limits.putMax)(name, value);
};

/** Nodes parse the record of an error. An ending must not be refused, because the client would repeat it for ever. */
const storedError: Check = (_, value: unknown) => {
  try {
    // JSON needs up to six characters for one.
    const isText = typeof value === "string" && value.length <= 6 * limits.errorLengthMax;
    return isText && JSON.parse(value)?.constructor === Object ? value : undefined;
  } catch {
    return undefined;
  }
};

const ending = {
  id: whole,
  attempt: whole,
  how: oneOf("acknowledged", "refused", "released"),
  retryAfterMs: optional(between(0, never)),
  reason: optional(text(limits.reasonLengthMax)),
  isPostponed: optional(oneOf(true)),
  error: storedError,
  result: optional(bytes(limits.awaitedBytesMax)),
};

/** `chooseQueueOptions` checks the values. */
const queueOptions = Object.fromEntries(Object.keys(queueTable).map((name) => [name, checked(() => {})]));
const declared = optional(record(queueOptions));
const settings = record({ ...queueOptions, declared, reset: optional(listOf(anyText, 100)) });
const usesReserve = optional(flag);
const ids = listOf(whole, limits.stepMax);
const { min: leaseMsMin, max: leaseMsMax } = queuesTable.leaseMs as {
  readonly min: number;
  readonly max: number;
};

/** A client builds its commands as a node does, but its gateway decides on these fields. */
export const gatewayFields: readonly string[] = ["at", "version", "supports", "client", "epoch", "tellsLate"];

export const commandFields: Readonly<Record<string, Fields>> = {
  "open-queue": { queue, settings },
  "remove-queue": { queue },
  put: { queue, messages: listOf(record(put), limits.putMax), usesReserve },
  "put-batch": { puts: listOf(record({ ...put, queue, usesReserve }), limits.putMax) },
  publish: { message: record({ ...put, subject: checked(checkSubject) }), usesReserve },
  "put-flows": { flows, usesReserve },
  purge: { queue },
  move: { queue, to: queue, afterId: optional(whole) },
  pause: { queue, isPaused: flag },
  "delete-messages": { queue, ids },
  "move-messages": { queue, ids, to: queue },
  reschedule: { queue, ids, delayMs: duration, dueOrder },
  "set-aside": { queue, id: whole, delayMs: duration, dueOrder },
  "cancel-message": { queue, id: whole },
  "cancel-id": { queue, customId: queue, held: flag },
  open: { leaseMs: between(leaseMsMin, leaseMsMax) },
  renew: { session: whole },
  close: { session: whole },
  consume: {
    session: whole,
    consumer: count(Number.MAX_SAFE_INTEGER),
    queue,
    prefetch: count(limits.prefetchMax),
    wants: oneOf(1, never),
    mayWait: flag,
    pool: optional(record({ number: whole, slots: whole, revision: whole })),
  },
  cancel: { session: whole, consumer: whole },
  report: {
    session: whole,
    id: whole,
    attempt: whole,
    progress: optional(encoded(limits.awaitedBytesMax)),
    from: whole,
    chunks: listOf(encoded(historyLimits.reportBytesMax), historyLimits.reportChunksMax),
  },
  settle: { session: whole, endings: listOf(record(ending), limits.stepMax) },
  "acknowledge-late": {
    endings: listOf(record({ ...ending, how: oneOf("acknowledged"), queue }), limits.stepMax),
  },
  declare: { session: whole, queue, definitions: listOf(record(queueOptions), definitionsMax) },
};

const limit = count(limits.peekMax);

export const queryFields: Readonly<Record<string, Fields>> = {
  queues: {},
  queue: { queue },
  describe: { queue },
  origins: { queue },
  find: { id: whole },
  inspect: { id: whole },
  peek: { queue, limit },
  life: { id: whole },
  "life-of-id": { queue, customId: queue },
  events: { id: whole, from: whole },
  search: {
    queue: optional(queue),
    queuedIn: optional(listOf(queue, limits.queuesMax)),
    states: optional(listOf(oneOf(...lifeStates), lifeStates.length)),
    tags,
    since: optional(wholeNumber),
    until: optional(wholeNumber),
    below: optional(whole),
    limit,
  },
  "list-queues": { after: anyText, limit, search: anyText },
  "list-messages": {
    queue,
    wanted: optional(listOf(oneOf(...new Set(Object.values(states))), 100)),
    key: optional(anyText),
    after: optional(record({ place: oneOf(...places), id: whole, priority: wholeNumber, key: anyText })),
    limit,
  },
};

export const lookUpFields: Fields = { queue, settings, seen: whole };
export const newsFields: Fields = { id: whole, length: between(0, never), seen: whole };
export const followFields: Fields = { ids, seen: whole };
export const cursorFields: Fields = { session: whole, after: whole };
export const lackFields: Fields = {
  lacks: oneOf("queue", "group", "dead-letters"),
  /** The queue, or the subject if the group is full. */
  queue,
  limit: between(0, never),
  bytes: between(0, limits.bytesMax),
  usesReserve,
  seen: whole,
};
