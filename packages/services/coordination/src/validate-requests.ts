// A client may send anything, so its requests are rebuilt from known, valid fields. All functions throw `OptionError`.
import {
  type Check,
  type Fields,
  fieldsByType,
  fieldsOf,
  flag,
  listOf,
  oneOf,
  optional,
  whole,
} from "@coterie/service-kit/internal/gateway";
import { limits } from "./core/limits.ts";
import type { Order, Question } from "./core/machine.ts";
import type { Acl, Content } from "./core/state.ts";
import {
  checkAcl,
  checkContent,
  checkLimit,
  checkLock,
  checkPath,
  checkRevision,
  leaseBounds,
} from "./options.ts";

/** A renewal also lists the requests that wait on the client, because its session has too many. */
const wholes: Check = listOf(whole, 10 * limits.manyRequestsMax);
const path: Check = (_, value: string) => checkPath(value);
const content: Check = (_, value: Content) => checkContent(value);
const session: Check = (name, value: number | null) => (value === null ? null : whole(name, value));
const limit: Check = (_, value: number) => checkLimit(value);

const lockName: Check = (_, value: string) => {
  checkLock(value, () => {}, {});
  return value;
};

const lockOption =
  (option: "holders" | "delayMs", fallback: number): Check =>
  (_, value: number = fallback) => {
    checkLock("lock", () => {}, { [option]: value });
    return value;
  };

const holding: Check = optional((name, value) =>
  fieldsOf(name, value, { name: lockName, token: whole, isExclusive: optional(oneOf(true)) }),
);

function acl(_: string, value: Acl): Acl {
  checkAcl(value);
  return { ...value };
}

export const changeFields: Readonly<Record<string, Fields>> = {
  write: { content, isEphemeral: (_, value: unknown) => value === true, path, expected: checkRevision },
  remove: { path, expected: checkRevision },
  check: { path, expected: checkRevision },
};
const changes: Check = listOf((_, sent) => fieldsByType("change", sent, changeFields), limits.togetherMax);

/** The fields of each command. Members store them in this order. */
export const commands: Readonly<Record<string, Fields>> = {
  open: { ttlMs: (name, value: number) => Math.max(leaseBounds.min, whole(name, value, leaseBounds.max)) },
  acquire: {
    name: lockName,
    mayWait: flag,
    places: lockOption("holders", 1),
    delayMs: lockOption("delayMs", 0),
    session: whole,
    request: whole,
    isOneOfMany: optional(oneOf(true)),
  },
  "keep-alive": { session: whole, live: wholes, upTo: whole, seen: optional(whole) },
  close: { session: whole },
  revoke: { session: whole },
  release: { session: whole, request: whole },
  cache: { folder: path, session: whole, request: whole },
  write: { path, content, expected: checkRevision, session, holding },
  remove: { path, expected: checkRevision, holding },
  together: { changes, session, holding },
  acl: { path, acl, expected: checkRevision },
};

export const questions: Readonly<Record<string, Fields>> = {
  read: { path },
  acl: { path },
  list: { path, after: optional((_, value: unknown) => String(value)), limit },
  changes: { path, after: whole },
  locks: { after: (_, value: unknown) => String(value), limit },
  sessions: { after: whole, limit },
  revision: {},
  settled: { paths: listOf(path, limits.togetherMax + 1), revision: whole },
  news: { session: whole, after: whole, told: wholes },
};

/** The member knows who has sent a request, and only members raise the version. */
const senderFields: readonly string[] = ["client", "as", "version"];

/** Validates a client's command. */
export function validCommand(sent: unknown, client: string): Order {
  const order = fieldsByType<Order>("command", sent, commands, senderFields);
  return order.type === "open" ? { type: "open", client, ttlMs: order.ttlMs } : order;
}

/** Validates a client's query. */
export function validQuestion(sent: unknown): Question {
  return fieldsByType("query", sent, questions, senderFields);
}
