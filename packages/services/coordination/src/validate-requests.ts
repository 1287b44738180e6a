import { OptionError } from "@coterie/host";
import { limits } from "./core/limits.ts";
import type { Condition, Order, Question } from "./core/machine.ts";
import type { Acl, Content } from "./core/state.ts";
import type { ConditionalChange } from "./core/transaction.ts";
import {
  checkAcl,
  checkContent,
  checkLimit,
  checkLock,
  checkPath,
  checkRevision,
  leaseBounds,
} from "./options.ts";

// Every member must be able to apply every log entry, but a client may send anything. So client requests are rebuilt from
// known, valid fields. All functions throw `OptionError`.

/** Checks a field of a request, and returns its value. */
type Check = (name: string, value: never) => unknown;
type Fields = Readonly<Record<string, Check>>;

function whole(name: string, value: number, max: number = Number.MAX_SAFE_INTEGER): number {
  if (!Number.isSafeInteger(value) || value < 0 || value > max)
    throw new OptionError(`${name} must be a whole number from 0 to ${max}, not ${String(value)}.`);
  return value;
}

function wholes(name: string, values: readonly number[]): number[] {
  // A renewal also lists the requests that wait on the client, because its session has too many.
  const countMax = 10 * limits.manyRequestsMax;
  if (!Array.isArray(values) || values.length > countMax)
    throw new OptionError(`${name} must be a list of at most ${countMax} numbers.`);
  return values.map((value) => whole(name, value));
}

const path: Check = (_, value: string) => checkPath(value);
const content: Check = (_, value: Content) => checkContent(value);
const session: Check = (name, value: number | null) => (value === null ? null : whole(name, value));

function holding(_: string, value: Condition | undefined): Condition | undefined {
  if (value === undefined) return undefined;
  checkLock(value.name, () => {}, {});
  return { name: value.name, token: whole("token", value.token) };
}

function acl(_: string, value: Acl): Acl {
  checkAcl(value);
  return { ...value };
}

function changes(_: string, sent: readonly ConditionalChange[]): ConditionalChange[] {
  if (!Array.isArray(sent) || sent.length > limits.togetherMax)
    throw new OptionError(`Give a list of 1 to ${limits.togetherMax} changes.`);
  return sent.map((change: ConditionalChange) => {
    const about = { path: checkPath(change.path), expected: checkRevision("expected", change.expected) };
    if (change.type !== "write") return { type: change.type === "remove" ? "remove" : "check", ...about };
    const isEphemeral = change.isEphemeral === true;
    return { type: "write", content: checkContent(change.content), isEphemeral, ...about };
  });
}

/** The fields of each command. Members store them in this order. */
const commands: Readonly<Record<string, Fields>> = {
  "keep-alive": {
    session: whole,
    live: wholes,
    upTo: whole,
    seen: (name, value?: number) => (value === undefined ? value : whole(name, value)),
  },
  close: { session: whole },
  revoke: { session: whole },
  release: { session: whole, request: whole },
  cache: { folder: path, session: whole, request: whole },
  write: { path, content, expected: checkRevision, session, holding },
  remove: { path, expected: checkRevision, holding },
  together: { changes, session, holding },
  acl: { path, acl, expected: checkRevision },
};

const questions: Readonly<Record<string, Fields>> = {
  read: { path },
  acl: { path },
  list: {
    path,
    after: (_, value: unknown) => (value === undefined ? value : String(value)),
    limit: (_, value: number) => checkLimit(value),
  },
  changes: { path, after: whole },
  locks: { after: (_, value: unknown) => String(value), limit: (_, value: number) => checkLimit(value) },
  sessions: { after: whole, limit: (_, value: number) => checkLimit(value) },
  revision: {},
  settled: {
    paths: (_, paths: readonly string[]) => paths.slice(0, limits.togetherMax + 1).map(checkPath),
    revision: whole,
  },
  news: { session: whole, after: whole, told: wholes },
};

function rebuild<Sent extends { readonly type: string }>(
  what: string,
  sent: Sent,
  known: Readonly<Record<string, Fields>>,
): Sent {
  if (!Object.hasOwn(known, sent.type))
    throw new OptionError(`Unknown ${what}. Does this member run an earlier release than the client?`);
  const valid: Record<string, unknown> = { type: sent.type };
  for (const [name, check] of Object.entries(known[sent.type]!)) {
    const value = check(name, sent[name as keyof Sent] as never);
    if (value !== undefined || name in sent) valid[name] = value;
  }
  return valid as Sent;
}

/** Validates a client's command. */
export function validCommand(sent: Order, client: string): Order {
  if (sent.type === "open") {
    const ttlMs = Math.max(leaseBounds.min, whole("ttlMs", sent.ttlMs, leaseBounds.max));
    return { type: "open", client, ttlMs };
  }
  if (sent.type === "acquire") {
    const { name, mayWait, places = 1, delayMs = 0 } = sent;
    checkLock(name, () => {}, { holders: places, delayMs });
    const request = { session: whole("session", sent.session), request: whole("request", sent.request) };
    const many = sent.isOneOfMany === true && { isOneOfMany: sent.isOneOfMany };
    return { type: "acquire", name, mayWait: mayWait === true, places, delayMs, ...request, ...many };
  }
  return rebuild("command", sent, commands);
}

/** Validates a client's query. */
export function validQuestion(sent: Question): Question {
  return rebuild("query", sent, questions);
}
