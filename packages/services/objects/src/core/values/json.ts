import { kindOfValue } from "@coterie/node-kit";
import { ObjectLimitError } from "../../errors.ts";
import { readRich, richMark, writeRich } from "./rich-text.ts";

/** How deep the value of a user may be nested, as in jobs. */
const depthMax = 1_000;
/** The levels that a workflow or a message puts around such a value. */
const envelopeDepth = 10;
/** Deeper values take the slower way, which also finds cycles. */
const plainDepthMax = 200;

/**
 * Returns a value as one line of text: JSON if JSON can represent the value, and an empty text for `undefined`. Throws
 * `ObjectValueError` for a value that cannot be stored, and `ObjectLimitError` if the text has more than `bytesMax` bytes.
 */
export function encode(value: unknown, what: string, bytesMax: number = Number.POSITIVE_INFINITY): string {
  const text = textOf(value, what, depthMax + envelopeDepth);
  demandSize(text, what, bytesMax);
  return text;
}

/** Like `encode`, for a value that will be stored inside another value. */
export const encodePart = (value: unknown, what: string): string => textOf(value, what, depthMax);

/** Like `encode`, for a message between a client and the gateway. It accepts every value that `encode` has accepted. */
export const encodeMessage = (message: object): string =>
  textOf(message, "The message", depthMax + 2 * envelopeDepth);

/** Whether a release that reads only JSON would fail on the text. */
export const isRich = (text: string): boolean => text.startsWith(richMark);

export function decode(text: string): unknown {
  if (text === "") return undefined;
  return isRich(text) ? readRich(text) : JSON.parse(text);
}

/** Returns the value as it is after it was stored. `structuredClone` would turn a `Buffer` into a `Uint8Array`. */
export const copy = (value: unknown, what = "The value"): unknown => decode(encodePart(value, what));

function textOf(value: unknown, what: string, depthMax: number): string {
  if (value === undefined) return "";
  return isPlain(value, 0) ? JSON.stringify(value) : writeRich(value, what, depthMax);
}

/** Whether `JSON.stringify` loses nothing except properties that are undefined. */
function isPlain(value: unknown, depth: number): boolean {
  if (typeof value === "number") return Number.isFinite(value) && !Object.is(value, -0);
  if (typeof value !== "object") return typeof value === "string" || typeof value === "boolean";
  if (value === null) return true;
  if (depth >= plainDepthMax) return false;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length; at++) if (!isPlain(value[at], depth + 1)) return false;
    return !("toJSON" in value);
  }
  if (kindOfValue(value) !== "object") return false;
  for (const key of Object.keys(value)) {
    const member = (value as Record<string, unknown>)[key];
    if (member !== undefined && !isPlain(member, depth + 1)) return false;
  }
  return true;
}

export function byteLength(text: string): number {
  return /[\u0080-\uffff]/.test(text) ? new TextEncoder().encode(text).length : text.length;
}

/** Throws `ObjectLimitError`. */
export function demandSize(text: string, what: string, bytesMax: number): void {
  if (text.length * 3 > bytesMax && byteLength(text) > bytesMax)
    throw new ObjectLimitError(
      `${what} has ${byteLength(text)} bytes when encoded, and the limit is ${bytesMax}. Store data that grows as items, and read it in pages.`,
    );
}
