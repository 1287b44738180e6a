// Keeps the values of a query as they were at its call, and carries values and rows to another node unchanged.
import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";
import { OptionError } from "@coterie/host";
import { values as valueCodec } from "@coterie/state-machine";
import type { Perform } from "./participant.ts";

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
  return copy as Value;
}

interface Convertible {
  toPostgres?(prepare: (value: unknown) => unknown): unknown;
  toSqlString?(): string;
}

/** Returns a parameter that `pack` accepts and that a driver treats like the given one. Throws if there is none. */
function portable(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (value instanceof Date || value instanceof Uint8Array) return value;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  const { toPostgres, toSqlString } = value as Convertible;
  if (Array.isArray(value) && !toPostgres) return Array.from(value, portable);
  const hasFields = Object.prototype.toString.call(value) === "[object Object]";
  const converts = toPostgres || toSqlString || "toJSON" in value;
  if (hasFields && !converts && canPack({ ...value })) return { ...value };
  // The drivers send the JSON of a document, whatever its classes are.
  const json = JSON.stringify(value);
  const prepare = (one: unknown): unknown => (typeof one === "string" ? one : JSON.stringify(one));
  const isDocument = hasFields && json.startsWith("{");
  if (isDocument && !toSqlString && (!toPostgres || prepare(toPostgres.call(value, prepare)) === json))
    return JSON.parse(json);
  throw new OptionError(`An instance of ${value.constructor?.name} cannot keep its conversion to SQL.`);
}

function canPack(value: unknown): boolean {
  try {
    valueCodec().encode(value);
    return true;
  } catch {
    return false;
  }
}

function portableQuery({ text, values }: Query): PortableQuery {
  try {
    const isNamed =
      typeof values === "object" && values !== null && !Array.isArray(values) && isPlain(values);
    const sent = isNamed
      ? Object.fromEntries(Object.entries(values).map(([name, value]) => [name, portable(value)]))
      : portable(values);
    return { packed: pack({ text, values: sent }) };
  } catch (error) {
    return {
      refusal: `A value cannot be sent to another node. Convert it first. ${(error as Error).message}`,
    };
  }
}

/** Sends the query of a database session. */
export function sendQuery<Result>(perform: Perform, text: string, values: unknown): Promise<Result> {
  const query: Query = { text, values: copyValues(values) };
  // Not enumerable, because an operation with a visible function is not replayed after a conflict.
  Object.defineProperty(query, "toJSON", { value: () => portableQuery(query) });
  const result = perform(query).then((given) => {
    const { rows } = (given ?? {}) as { rows?: unknown };
    return typeof rows === "string" ? { ...(given as object), rows: unpack(rows) } : given;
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
