import { ModelError } from "../errors.ts";

// Maximum nesting depth: enough for any reasonable state, and low enough to detect cycles before the stack overflows.
const DEPTH_MAX = 64;

/**
 * Converts a value to a string. Two values have the same string if and only if they have the same content. The order of an
 * object's properties, a Map's entries and a Set's members does not matter, and undefined properties are ignored. Accepts
 * primitives, arrays, plain objects, Map, Set, Date and Uint8Array.
 *
 * Throws `ModelError` for anything else (functions, symbols, other classes) and for more than 64 levels. Treating two different
 * states as equal would lead to a wrong verdict.
 */
export function canonical(value: unknown): string {
  return write(value, 0);
}

/** Whether two values have the same content, as defined by `canonical`. */
export function same(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== "object" && typeof b !== "object") return Object.is(a, b);
  return canonical(a) === canonical(b);
}

function write(value: unknown, depth: number): string {
  switch (typeof value) {
    case "string":
      return JSON.stringify(value);
    case "number":
      return value === 0 ? "0" : String(value);
    case "boolean":
    case "undefined":
      return String(value);
    case "bigint":
      return `${value}n`;
    case "object":
      return value === null ? "null" : writeObject(value, depth + 1);
    default:
      throw new ModelError(`a ${typeof value} cannot be compared by content: give the model a \`key\``);
  }
}

function writeObject(value: object, depth: number): string {
  if (depth > DEPTH_MAX)
    throw new ModelError(`a value has more than ${DEPTH_MAX} levels (a cycle?): give the model a \`key\``);
  const inner = (item: unknown): string => write(item, depth);
  if (Array.isArray(value)) return `[${value.map(inner).join(",")}]`;
  // Tags also tell the classes of another realm.
  const tag = Object.prototype.toString.call(value).slice(8, -1);
  if (tag === "Set") return `Set{${[...(value as Set<unknown>)].map(inner).sort().join(",")}}`;
  if (tag === "Map")
    return `Map{${[...(value as Map<unknown, unknown>)]
      .map(([k, v]) => `${inner(k)}:${inner(v)}`)
      .sort()
      .join(",")}}`;
  if (tag === "Date") return `Date(${(value as Date).getTime()})`;
  if (tag === "Uint8Array") return `bytes(${(value as Uint8Array).join(",")})`;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null)
    throw new ModelError(`cannot compare a ${value.constructor?.name} by content: give the model a \`key\``);
  return `{${Object.entries(value)
    .filter(([, v]) => v !== undefined)
    .map(([k, v]) => `${JSON.stringify(k)}:${inner(v)}`)
    .sort()
    .join(",")}}`;
}
