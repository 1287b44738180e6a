import { findJsonLoss } from "@coterie/host";
import { ObjectLimitError, ObjectValueError } from "../errors.ts";

/**
 * Returns a value as JSON, and `undefined` as an empty text. Throws `ObjectValueError` for a value that JSON would change, and
 * `ObjectLimitError` if the text has more than `bytesMax` bytes.
 */
export function encode(value: unknown, what: string, bytesMax: number = Number.POSITIVE_INFINITY): string {
  if (value === undefined) return "";
  const loss = findJsonLoss(value);
  if (loss !== undefined)
    throw new ObjectValueError(
      `${what} has ${loss}, which JSON cannot store. Use plain objects, arrays, strings, finite numbers, booleans and null.`,
    );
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
