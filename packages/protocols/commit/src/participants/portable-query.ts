// Keeps the values of a query as they were at its call, and carries values and rows to another node unchanged.
import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";
import { OptionError } from "@coterie/options";
import { values as valueCodec } from "@coterie/state-machine";
import type { Perform } from "./participant.ts";
import { restoreIntervals } from "./postgres/intervals.ts";
import type { Dialect } from "./sql-tokens.ts";

// JSON would change dates and buffers, and cannot represent a bigint.
export const pack = (value: unknown): string => base64Encode(valueCodec().encode(value));
export const unpack = (text: string): unknown => valueCodec().decode(base64Decode(text));

interface Query {
  readonly text?: string | undefined;
  readonly values?: unknown;
}

/** A query from another node. Field names are part of the wire format. */
interface PortableQuery extends Query {
  readonly packed?: string;
  readonly refusal?: string;
}

interface Rows {
  readonly rows: readonly unknown[];
}

const isPlain = (value: object): boolean => [Object.prototype, null].includes(Object.getPrototypeOf(value));

/** A query runs after its call has returned, when the caller may have reused its values. Instances of other classes are shared. */
export function copyValues<Value>(value: Value, copies: Map<unknown, unknown> = new Map()): Value {
  if (typeof value !== "object" || value === null) return value;
  if (copies.has(value)) return copies.get(value) as Value;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Date.prototype) return new Date(Number(value)) as Value;
  // The `slice` of a Buffer does not copy.
  if (ArrayBuffer.isView(value) && "slice" in value)
    return Object.getPrototypeOf(Uint8Array.prototype).slice.call(value);
  if (prototype !== Array.prototype && !isPlain(value)) return value;
  const copy = (Array.isArray(value) ? value.slice() : { ...value }) as Record<string, unknown>;
  copies.set(value, copy);
  for (const key of Object.keys(value)) copy[key] = copyValues((value as typeof copy)[key], copies);
  // A hidden method such as `toJSON` decides what the driver sends.
  for (const key of Object.getOwnPropertyNames(value))
    if (!Object.hasOwn(copy, key))
      Object.defineProperty(copy, key, Object.getOwnPropertyDescriptor(value, key)!);
  return copy as Value;
}

interface Convertible {
  toPostgres?(prepare: (value: unknown) => unknown): unknown;
  toSqlString?(): string;
}

const hasFields = (value: object): boolean => Object.prototype.toString.call(value) === "[object Object]";

function refuseValue(value: object): never {
  throw new OptionError(`An instance of ${value.constructor?.name} cannot keep its conversion to SQL.`);
}

const isScalar = (value: unknown): boolean =>
  value instanceof Uint8Array ||
  (value instanceof Date && value.constructor === Date) ||
  (Object(value) !== value && typeof value !== "symbol");

/**
 * `pg` sends an object as the result of its `toPostgres`, or else as JSON. SQLite has the same session, and takes its named values
 * from an object of scalars. So that stays an object, whose JSON is the same on each node.
 */
function forPostgres(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof Date || value instanceof Uint8Array) return value;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  if (Array.isArray(value)) return Array.from(value, forPostgres);
  const textOf = (part: unknown): string => {
    const sent = forPostgres(part);
    if (typeof sent === "string") return sent;
    return hasFields(sent as object) ? JSON.stringify(sent) : refuseValue(value);
  };
  const { toPostgres } = value as Convertible;
  if (typeof toPostgres === "function") return textOf(toPostgres.call(value, textOf));
  if (hasFields(value) && !("toJSON" in value) && Object.values(value).every(isScalar))
    return Object.fromEntries(Object.entries(value));
  const json: string | undefined = JSON.stringify(value);
  return hasFields(value) && json?.startsWith("{") ? json : refuseValue(value);
}

/** `mysql2` never uses JSON. It sends an object's fields, or the result of `toSqlString` or `toString`. */
function forMysql(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof Date || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return Array.from(value, forMysql);
  const converts = (value as Convertible).toSqlString || Object.getOwnPropertySymbols(value).length > 0;
  const hasText = typeof value.toString === "function" && value.toString !== Object.prototype.toString;
  if (!hasFields(value) || converts || hasText) refuseValue(value);
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, forMysql(one)]));
}

/** Returns values that `pack` accepts and that the driver treats like the given ones. Throws if there are none. */
export function portableValues(values: unknown, dialect: Dialect): unknown {
  return dialect === "postgres" ? forPostgres(values) : forMysql(values);
}

function portableQuery({ text, values }: Query, dialect: Dialect): PortableQuery {
  try {
    return { packed: pack({ text, values: portableValues(values, dialect) }) };
  } catch (error) {
    return {
      refusal: `A value cannot be sent to another node. Convert it first. ${(error as Error).message}`,
    };
  }
}

/** Sends the query of a database session. */
export function sendQuery<Result>(
  perform: Perform,
  dialect: Dialect,
  text: string,
  values: unknown,
): Promise<Result> {
  const query: Query = { text, values: copyValues(values) };
  // Not enumerable, because an operation with a visible function is not replayed after a conflict.
  Object.defineProperty(query, "toJSON", { value: () => portableQuery(query, dialect) });
  const result = perform(query).then((given) => {
    const { rows } = (given ?? {}) as { rows?: unknown };
    if (typeof rows !== "string") return given;
    const unpacked = unpack(rows) as unknown[];
    if (dialect === "postgres") restoreIntervals(unpacked);
    return { ...(given as object), rows: unpacked };
  });
  // The caller may ignore the result, because a failed operation aborts the transaction.
  result.catch(() => {});
  return result as Promise<Result>;
}

export function isRemoteQuery(operation: unknown): boolean {
  return (operation as PortableQuery | undefined)?.packed !== undefined;
}

/** The participant's side of `sendQuery`. Throws `OptionError`. */
export function receivedQuery(operation: unknown): Query {
  const { text, values, packed, refusal } = (operation ?? {}) as PortableQuery;
  if (refusal !== undefined) throw new OptionError(refusal);
  return packed === undefined ? { text, values } : (unpack(packed) as Query);
}

/** Returns what the participant answers to an operation of `sendQuery`. Throws if a row cannot be sent unchanged. */
export function resultFor<Result extends Rows>(operation: unknown, result: Result): Result {
  if (!isRemoteQuery(operation) || result.rows.length === 0) return result;
  return { ...result, rows: pack(result.rows) };
}
