import { isPlainObject, isPromise } from "@coterie/options";
import { InvalidArgumentError } from "./errors.ts";

/** Returns the option's value. Throws if the value is not an integer, or is less than `least`. */
export function checkCount(name: string, value: number, least = 1): number {
  if (Number.isSafeInteger(value) && value >= least) return value;
  throw new InvalidArgumentError(`${name} must be an integer of at least ${least}, not ${describe(value)}.`);
}

/** Returns the option's value. Throws unless the value is a positive number of milliseconds, or 0 if `least` is 0. */
export function checkDuration(name: string, value: number, least?: 0): number {
  if (typeof value === "number" && (value > 0 || value === least)) return value;
  const range = least === 0 ? "number of milliseconds of at least 0" : "positive number of milliseconds";
  throw new InvalidArgumentError(`${name} must be a ${range}, not ${describe(value)}.`);
}

export function checkFunction(method: string, value: unknown): void {
  if (typeof value === "function") return;
  throw new InvalidArgumentError(`${method} requires a function, not ${describe(value)}.`);
}

/** Returns the result of a transaction. Throws if it is a promise, because later edits would be outside the transaction. */
export function checkReturned<T>(returned: T): T {
  if (!isPromise(returned)) return returned;
  throw new InvalidArgumentError(
    "The function passed to transact returned a promise, but a transaction ends when its function returns. Await what you " +
      "need first, then call transact. Changes made before the first await were kept.",
  );
}

/** Throws unless the value is a version that `version()` could have returned. */
export function checkVersion(version: unknown): void {
  if (Object.prototype.toString.call(version) === "[object Map]") return;
  throw new InvalidArgumentError(
    `A version must be a Map as returned by version(), not ${describe(version)}. ` +
      "To decode bytes, use decodeVersion, or decodeDocumentVersion for documents.",
  );
}

/** The error for an index or range that is outside a sequence of `length` elements. */
export function rangeError(from: number, to: number, length: number): InvalidArgumentError {
  if (!Number.isSafeInteger(from) || !Number.isSafeInteger(to) || from < 0 || to < from)
    return new InvalidArgumentError(
      `Indexes and counts must be integers of at least 0: ${describe(from)} to ${describe(to)} is no valid range.`,
    );
  if (from > length)
    return new InvalidArgumentError(`Index ${from} is out of range: the length is ${length}.`);
  return new InvalidArgumentError(
    `There are only ${length - from} elements from index ${from} on, not ${to - from}: the length is ${length}.`,
  );
}

/** Throws unless `options` is an object with known option names only. */
export function checkOptions(options: unknown, names: readonly string[]): void {
  if (options === null || typeof options !== "object")
    throw new InvalidArgumentError(
      `The options must be an object with ${names.join(", ")}, not ${describe(options)}.`,
    );
  for (const name of Object.keys(options))
    if (!names.includes(name))
      throw new InvalidArgumentError(`Unknown option ${describe(name)}. Valid options: ${names.join(", ")}.`);
}

const ENCODE_OPTIONS = ["history", "compression", "compact"];

/** Accepts the options of a document, because servers pass the same options to texts. */
export function checkEncoding(options: object): void {
  if ((options as { readonly lengths?: unknown } | null)?.lengths !== undefined)
    throw new InvalidArgumentError(
      "encode always includes the lengths of the parts. Remove the option lengths.",
    );
  refuseUnknown("encode", options, ENCODE_OPTIONS);
  checkAlwaysOn("compact", (options as { readonly compact?: unknown } | null)?.compact);
}

/** For an option that asks for what is always done. */
export function checkAlwaysOn(name: string, value: unknown): void {
  if (value !== undefined && value !== true)
    throw new InvalidArgumentError(`There is only one format. Remove the option ${name}.`);
}

/** Throws for an unknown option. Only a plain object counts as options, because a callback gets an index or an event here. */
export function refuseUnknown(call: string, options: object | undefined, names: readonly string[]): void {
  for (const name in options)
    if (!names.includes(name) && options[name as never] !== undefined && isPlainObject(options))
      throw new InvalidArgumentError(
        `${call}: Unknown option ${describe(name)}. Valid options: ${names.join(", ")}.`,
      );
}

/**
 * Throws if a mutator without a replica id has got one before its `key`. `forEach` and `reduce` also pass more arguments, but
 * those are an index, or are followed by the collection.
 */
export function refuseReplicaId(
  call: string,
  key: unknown,
  rest: unknown[],
  map?: Map<unknown, unknown>,
): void {
  if (typeof key !== "string" || rest[1] !== undefined) return;
  if (typeof rest[0] === "string" || map?.has(rest[0]))
    throw new InvalidArgumentError(`${call} takes no replica id. Remove the second argument.`);
}

export function checkBoolean(name: string, value: unknown): void {
  if (value !== undefined && typeof value !== "boolean")
    throw new InvalidArgumentError(`${name} must be true or false, not ${describe(value)}.`);
}

export function describe(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value === "function") return "a function";
  if (value === null || typeof value !== "object") return String(value);
  if (Array.isArray(value)) return "an array";
  const name = value.constructor?.name || "Object";
  return name === "Object" ? "an object" : `${/^[AEIO]/.test(name) ? "an" : "a"} ${name}`;
}
