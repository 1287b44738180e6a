// Carries the values of a query that JSON would change to another node: bytes, NaN and the infinities.
import { base64Decode, base64Encode } from "@bufbuild/protobuf/wire";
import { OptionError } from "@coterie/host";
import { values as valueCodec } from "@coterie/state-machine";

// JSON would change dates and buffers, and cannot represent a bigint.
export const pack = (value: unknown): string => base64Encode(valueCodec().encode(value));
export const unpack = (text: string): unknown => valueCodec().decode(base64Decode(text));

interface Query {
  readonly text?: string | undefined;
  readonly values?: unknown;
}

/** Field names are part of the wire format. */
interface PortableQuery extends Query {
  /** The packed values, by their paths. */
  readonly exact?: readonly (readonly [string, string])[];
  /** Replaces `text` if a release that ignores `exact` must reject the query. */
  readonly exactText?: string | undefined;
  readonly refusal?: string;
}

/** PostgreSQL's arrays have up to six dimensions. Deeper values are parts of JSON documents. */
const depthMax = 7;

/** `isField`: the value is within an object, which a driver may take for a JSON document or for named parameters. */
type Visit = (value: unknown, path: string, isField: boolean) => unknown;

function mapValues(given: unknown, visit: Visit, path: readonly unknown[] = [], isField = false): unknown {
  const value = visit(given, JSON.stringify(path), isField);
  if (typeof value !== "object" || value === null || path.length === depthMax) return value;
  if ("toJSON" in value) return value;
  if (Array.isArray(value)) return value.map((one, at) => mapValues(one, visit, [...path, at], isField));
  if (isField || Object.prototype.toString.call(value) !== "[object Object]") return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [key, mapValues(one, visit, [...path, key], path.length > 0)]),
  );
}

interface Convertible {
  toPostgres(prepare: (value: unknown) => unknown): unknown;
}

/** Whether `pg` would send the value's JSON anyway, as for the class of a JSON document. */
function convertsToJson(value: Convertible): boolean {
  const prepare = (one: unknown): unknown => (typeof one === "string" ? one : JSON.stringify(one));
  return !Array.isArray(value) && prepare(value.toPostgres(prepare)) === JSON.stringify(value);
}

function portable({ text, values }: Query): PortableQuery {
  const exact: [string, string][] = [];
  let isNeeded = false;
  let refusal: string | undefined;
  const rest = mapValues(values, (value, path, isField) => {
    const { toPostgres, toSqlString, toJSON } = (value ?? {}) as Record<string, unknown>;
    if (
      !toJSON &&
      (typeof toSqlString === "function" ||
        (!isField && typeof toPostgres === "function" && !convertsToJson(value as Convertible)))
    )
      refusal = "A value with toPostgres or toSqlString cannot be sent to another node. Convert it first.";
    const isOtherView = !isField && ArrayBuffer.isView(value) && !(value instanceof Uint8Array);
    const sent = isOtherView ? new Uint8Array(value.buffer, value.byteOffset, value.byteLength) : value;
    if (!(sent instanceof Uint8Array) && (typeof sent !== "number" || Number.isFinite(sent))) return value;
    exact.push([path, pack(sent)]);
    isNeeded ||= !isField;
    return isField ? value : null;
  });
  if (refusal !== undefined) return { refusal };
  if (exact.length === 0) return { text, values };
  return { [isNeeded ? "exactText" : "text"]: text, values: rest, exact };
}

/** Returns the operation of a database session. */
export function queryOperation(text: string, values: unknown): Query {
  const query: Query = { text, values };
  // Not enumerable, because an operation with a visible function is not replayed after a conflict.
  return Object.defineProperty(query, "toJSON", { value: () => portable(query) });
}

/** The participant's side of `queryOperation`. Throws `OptionError`. */
export function receivedQuery(operation: unknown): Query {
  const { exactText, text = exactText, values, exact, refusal } = (operation ?? {}) as PortableQuery;
  if (refusal !== undefined) throw new OptionError(refusal);
  if (exact === undefined) return { text, values };
  const packed = new Map(exact);
  const restore: Visit = (value, path) => (packed.has(path) ? unpack(packed.get(path)!) : value);
  return { text, values: mapValues(values, restore) };
}
