// Rebuilds what a client has sent from valid fields. The functions throw `OptionError`.

import { OptionError } from "@coterie/options";
import { validTraceContext } from "@coterie/service-kit/internal";
import {
  type Check,
  type Fields,
  fieldsByType,
  fieldsOf,
  flag,
  listOf,
  optional,
  text,
  whole,
} from "@coterie/service-kit/internal/gateway";
import { clientOf } from "../core/addresses.ts";
import { isResponse, type Message } from "../core/calls/messages.ts";
import { errorOf, isFailure } from "../core/calls/outcome.ts";
import { calleesMax, nextMax } from "../core/calls/recent-ids.ts";
import { demandName } from "../core/keys.ts";
import { idLengthMax, listedMethodsMax, messageBytesMax, methodLengthMax } from "../core/limits.ts";
import type { Member } from "../core/placement.ts";
import { isTypeName } from "../core/types.ts";
import { timeoutMsMax } from "../options.ts";

function demand(holds: boolean, name: string, must: string): void {
  if (!holds) throw new OptionError(`${name} must ${must}.`);
}

const addressText: Check<string> = text(128);

export const typeName: Check<string> = (name, value: string) => {
  demand(isTypeName(value), name, "be the name of a type");
  return value;
};

const objectName: Check<string> = (_, value: unknown) => {
  demandName(value);
  return value;
};

/** A time that is left may be negative. */
const duration: Check<number> = (name, value: number) => {
  demand(Number.isFinite(value), name, "be a number");
  return Math.min(value, timeoutMsMax);
};

const age: Check<number> = (name, value: number) => {
  demand(Number.isFinite(value) && value >= 0, name, "be a number of at least 0");
  return value;
};

const values: Check<string[]> = (name, value) => {
  const list = listOf(text(messageBytesMax), 65_536)(name, value);
  demand(list.reduce((sum, { length }) => sum + length, 0) <= messageBytesMax, name, "be smaller");
  return list;
};

const failure: Check<string> = (name, value) => {
  const outcome = text(messageBytesMax)(name, value);
  try {
    if (isFailure(outcome)) errorOf(outcome);
    else throw new RangeError();
  } catch {
    demand(false, name, "describe an error");
  }
  return outcome;
};

const outcome: Check<string> = (name, value) => {
  const valid = text(messageBytesMax + 32)(name, value);
  return /^\d+=/.test(valid) ? valid : failure(name, value);
};

const attemptFields: Fields = { session: addressText, attempt: whole };
export const messageFields: Readonly<Record<Message["kind"], Fields>> = {
  call: {
    ...attemptFields,
    number: whole,
    floor: whole,
    since: whole,
    to: addressText,
    type: typeName,
    name: objectName,
    version: whole,
    method: text(methodLengthMax),
    values,
    id: optional(text(idLengthMax)),
    ageMs: optional(age),
    origin: optional(text(1_024)),
    via: optional(listOf(text(1_024), 32)),
    failureId: optional(text(idLengthMax)),
    isBehind: optional(flag),
    chain: listOf(text(1_024), 32),
    isRetry: flag,
    timeoutMs: duration,
    usesReserve: optional(flag),
    startMs: optional(duration),
    trace: (_, value) => validTraceContext(value),
  },
  probe: { ...attemptFields, withdraw: optional(flag) },
  done: {
    ...attemptFields,
    outcome,
    revision: whole,
    hasEffect: optional(flag),
    next: optional(listOf(text(1_024), nextMax * (calleesMax + 1))),
  },
  rejected: { ...attemptFields, outcome: failure },
  redirected: { ...attemptFields, version: whole },
  unknown: attemptFields,
};

const demandOwn = (session: string, address: string): void =>
  demand(clientOf(session) === address, "session", "belong to the client");

export const sendFields: Fields = {
  to: addressText,
  message: (name, sent) => fieldsByType(name, sent, messageFields, undefined, "kind"),
};

/** A client may not claim a revision beyond this node's, because callers would pass it on to objects of other types. */
export function validMessage(message: Message, address: string, revision: number): Message {
  if (!isResponse(message)) demandOwn(message.session, address);
  return message.kind === "done" ? { ...message, revision: Math.min(message.revision, revision) } : message;
}

export interface Registration extends Pick<Member, "session" | "isLeaving" | "seen"> {
  readonly types: readonly {
    readonly type: string;
    readonly version: number;
    readonly isWorkflow: boolean;
    readonly methods?: readonly string[] | undefined;
    readonly isYielded?: boolean | undefined;
  }[];
  readonly held: readonly string[];
  readonly lease: number;
}

const typeFields: Fields = {
  type: typeName,
  version: whole,
  isWorkflow: flag,
  methods: optional(listOf(text(methodLengthMax), listedMethodsMax)),
  isYielded: optional(flag),
};
export const registrationFields: Fields = {
  session: addressText,
  types: listOf((name, value) => fieldsOf(name, value, typeFields), 1_000),
  isLeaving: flag,
  held: listOf(text(32), 50_000),
  seen: whole,
  lease: whole,
};

export function validMember(
  sent: Registration,
  id: string,
): { readonly member: Member; readonly lease: number } {
  const { types, held, lease, ...rest } = sent;
  demandOwn(rest.session, id);
  demand(lease > 0, "lease", "be the id of a lease");
  const versions = new Map(types.map(({ type, version }) => [type, version]));
  const workflows = new Set(types.flatMap(({ type, isWorkflow }) => (isWorkflow ? [type] : [])));
  const methods = new Map(types.flatMap(({ type, methods }) => (methods ? [[type, methods]] : [])));
  const yielded = new Set(types.flatMap(({ type, isYielded }) => (isYielded ? [type] : [])));
  return {
    member: { ...rest, id, versions, workflows, methods, yielded, held: new Set(held) },
    lease,
  };
}
