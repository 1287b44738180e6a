// Every member must be able to apply every log entry, but a client may send anything. So a gateway rebuilds each request from
// valid fields, and refuses unknown ones. All functions throw `OptionError`.

import { isBytes } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import { decodeWithin } from "@coterie/state-machine";
import { UnsupportedError } from "../errors.ts";

/** Checks a field of a request, and returns its value. */
export type Check<Value = unknown> = (name: string, value: never) => Value;
export type Fields = Readonly<Record<string, Check>>;

/** Takes the place of a sent value, and learns what the checks accept. A test lists the whole protocol in this way. */
export abstract class Survey {
  abstract fields(fields: Fields): unknown;
  abstract variants(key: string, known: Readonly<Record<string, Fields>>): unknown;
  abstract values(allowed: readonly unknown[]): void;
}

const none: readonly string[] = [];

const shown = (value: unknown): string =>
  typeof value === "object" && value !== null ? "an object" : String(value).slice(0, 100);

export function whole(name: string, value: number, max: number = Number.MAX_SAFE_INTEGER): number {
  if (!Number.isSafeInteger(value) || value < 0 || value > max)
    throw new OptionError(`${name} must be a whole number from 0 to ${max}, not ${shown(value)}.`);
  return value;
}

export const flag: Check<boolean> = (name, value: unknown) => {
  if (typeof value !== "boolean")
    throw new OptionError(`${name} must be true or false, not ${shown(value)}.`);
  return value;
};

export const text =
  (lengthMax: number): Check<string> =>
  (name, value: unknown) => {
    if (typeof value !== "string" || value.length > lengthMax)
      throw new OptionError(`${name} must be a text of at most ${lengthMax} characters.`);
    return value;
  };

export const oneOf =
  <const Value>(...allowed: readonly Value[]): Check<Value> =>
  (name, value: Value) => {
    if (value instanceof Survey) value.values(allowed);
    if (!allowed.includes(value))
      throw new OptionError(`${name} must be one of ${allowed.join(", ")}, not ${shown(value)}.`);
    return value;
  };

export const optional =
  <Value>(check: Check<Value>): Check<Value | undefined> =>
  (name, value) =>
    value === undefined ? undefined : check(name, value);

export const listOf =
  <Value>(check: Check<Value>, countMax: number): Check<Value[]> =>
  (name, value: unknown) => {
    if (value instanceof Survey) return [check(name, value as never)];
    if (!Array.isArray(value) || value.length > countMax)
      throw new OptionError(`${name} must be a list of at most ${countMax} items.`);
    return Array.from(value, (item) => check(name, item as never));
  };

/** Returns an object with these fields, in this order. Refuses all others, except `ignored`, which the node sets by itself. */
export function fieldsOf<Valid>(
  name: string,
  sent: unknown,
  fields: Fields,
  ignored: readonly string[] = none,
): Valid {
  if (sent instanceof Survey) return sent.fields(fields) as Valid;
  return addFields({}, name, sent, fields, ignored) as Valid;
}

/** Like `fieldsOf`, for a request whose field `key` selects the other fields. */
export function fieldsByType<Valid>(
  name: string,
  sent: unknown,
  known: Readonly<Record<string, Fields>>,
  ignored: readonly string[] = none,
  key: string = "type",
): Valid {
  if (sent instanceof Survey) return sent.variants(key, known) as Valid;
  const type = (sent as Readonly<Record<string, unknown>> | undefined)?.[key];
  if (typeof type !== "string" || !Object.hasOwn(known, type))
    throw new OptionError(
      `Unknown ${name}: ${shown(type)}. If the client is newer than its node, upgrade the nodes first.`,
    );
  return addFields({ [key]: type }, name, sent, known[type]!, ignored) as Valid;
}

function addFields(
  valid: Record<string, unknown>,
  name: string,
  sent: unknown,
  fields: Fields,
  ignored: readonly string[],
): object {
  // Listing the keys of a large buffer would block the node.
  if (typeof sent !== "object" || sent === null || ArrayBuffer.isView(sent))
    throw new OptionError(`${name} must be an object.`);
  for (const field in sent) {
    if (Object.hasOwn(fields, field) || Object.hasOwn(valid, field) || ignored.includes(field)) continue;
    if (sent[field as never] !== undefined)
      throw new UnsupportedError(
        `${name} has the field ${shown(field)}, which the node does not know. Upgrade the nodes first.`,
      );
  }
  for (const field in fields) {
    const value = fields[field]!(field, sent[field as never]);
    if (value !== undefined || field in sent) valid[field] = value;
  }
  return valid;
}

/** The memory that the decoded values of one call may take. */
const costMax = 64 * 1024 * 1024;

/** Decodes bytes that a client has sent. `cost` is about the memory that the value takes. */
export function decoded(name: string, sent: unknown): { readonly value: unknown; readonly cost: number } {
  if (sent instanceof Survey) return { value: sent, cost: 0 };
  try {
    const result = decodeWithin(isBytes(sent) ? sent : new Uint8Array(), costMax);
    if (result) return result;
  } catch {
    throw new OptionError(`${name} is malformed.`);
  }
  throw new OptionError(`${name} consists of too many values. Send fewer at a time.`);
}
