// Every member must be able to apply every log entry, but a client may send anything. So a gateway rebuilds each request from
// known, valid fields. All functions throw `OptionError`.
import { isBytes, OptionError } from "@coterie/host";
import { decodeWithin } from "@coterie/state-machine";

/** Checks a field of a request, and returns its value. */
export type Check<Value = unknown> = (name: string, value: never) => Value;
export type Fields = Readonly<Record<string, Check>>;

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
    if (!Array.isArray(value) || value.length > countMax)
      throw new OptionError(`${name} must be a list of at most ${countMax} items.`);
    return Array.from(value, (item) => check(name, item as never));
  };

/** Returns an object with only these fields, in this order. */
export function fieldsOf<Valid>(name: string, sent: unknown, fields: Fields): Valid {
  if (typeof sent !== "object" || sent === null) throw new OptionError(`${name} must be an object.`);
  const valid: Record<string, unknown> = {};
  for (const field in fields) {
    const value = fields[field]!(field, sent[field as never]);
    if (value !== undefined || field in sent) valid[field] = value;
  }
  return valid as Valid;
}

/** Like `fieldsOf`, for a request whose field `type` selects the other fields. */
export function fieldsByType<Valid>(
  name: string,
  sent: unknown,
  known: Readonly<Record<string, Fields>>,
): Valid {
  const { type } = (sent ?? {}) as { readonly type?: unknown };
  if (typeof type !== "string" || !Object.hasOwn(known, type))
    throw new OptionError(`Unknown ${name}. Does this member run an earlier release than the client?`);
  return { type, ...fieldsOf<object>(name, sent, known[type]!) } as Valid;
}

/** The memory that the decoded values of one call may take. */
const costMax = 64 * 1024 * 1024;

/** Decodes bytes that a client has sent. `cost` is about the memory that the value takes. */
export function decoded(name: string, sent: unknown): { readonly value: unknown; readonly cost: number } {
  try {
    const result = decodeWithin(isBytes(sent) ? sent : new Uint8Array(), costMax);
    if (result) return result;
  } catch {
    throw new OptionError(`${name} is malformed.`);
  }
  throw new OptionError(`${name} consists of too many values. Send fewer at a time.`);
}
