import { ObjectLimitError, ObjectValueError } from "../errors.ts";

const depthMax = 200;

/**
 * Returns a value as JSON, and `undefined` as an empty text. Throws `ObjectValueError` for a value that JSON would change, and
 * `ObjectLimitError` if the text has more than `bytesMax` bytes.
 */
export function encode(value: unknown, what: string, bytesMax: number = Number.POSITIVE_INFINITY): string {
  if (value === undefined) return "";
  const fault = faultOf(value, 0);
  if (fault !== undefined) {
    const place = fault.path.length > 0 ? ` at ${fault.path.slice(0, 8).join(".")}` : "";
    throw new ObjectValueError(
      `${what} has ${fault.found}${place}, which JSON cannot store. Use plain objects, arrays, strings, finite numbers, booleans and null.`,
    );
  }
  const text = JSON.stringify(value);
  demandSize(text, what, bytesMax);
  return text;
}

export function decode(text: string): unknown {
  return text === "" ? undefined : JSON.parse(text);
}

export function byteLength(text: string): number {
  return /[\u0080-\uffff]/.test(text) ? new TextEncoder().encode(text).length : text.length;
}

/** Throws `ObjectLimitError`. */
export function demandSize(text: string, what: string, bytesMax: number): void {
  if (text.length * 3 > bytesMax && byteLength(text) > bytesMax)
    throw new ObjectLimitError(
      `${what} has ${byteLength(text)} bytes as JSON, and the limit is ${bytesMax}. Store data that grows as items, and read it in pages.`,
    );
}

interface Fault {
  readonly found: string;
  readonly path: (string | number)[];
}

function faultOf(value: unknown, depth: number): Fault | undefined {
  if (value === null || typeof value === "string" || typeof value === "boolean") return undefined;
  if (typeof value === "number")
    return Number.isFinite(value) ? undefined : { found: String(value), path: [] };
  if (typeof value !== "object")
    return { found: value === undefined ? "undefined" : `a ${typeof value}`, path: [] };
  if (depth >= depthMax) return { found: `a cycle or more than ${depthMax} levels`, path: [] };
  const prototype = Object.getPrototypeOf(value);
  const isArray = Array.isArray(value);
  // The prototypes are recognized by their depth, because test runners create values in other realms.
  const base = isArray && prototype !== null ? Object.getPrototypeOf(prototype) : prototype;
  if (base !== null && Object.getPrototypeOf(base) !== null)
    return { found: `an instance of ${prototype.constructor?.name ?? "a class"}`, path: [] };
  for (const key of isArray ? value.keys() : Object.keys(value)) {
    const member = (value as Record<string | number, unknown>)[key];
    // A property that is undefined reads the same after JSON has left it out.
    const fault = member === undefined && !isArray ? undefined : faultOf(member, depth + 1);
    if (fault === undefined) continue;
    fault.path.unshift(key);
    return fault;
  }
  return undefined;
}
