import { atOnce } from "./callbacks.ts";
import { NoJsonError, OptionError } from "./errors.ts";
import type { ByteCodec } from "./state-machine.ts";

/** Whether `await` would wait for the value. Some database drivers have their own kind of promise. */
export function isThenable(value: unknown): value is PromiseLike<unknown> {
  return typeof value === "object" && typeof (value as { then?: unknown } | null)?.then === "function";
}

/** The state machine and the log may use different copies of this package. */
const mark = Symbol.for("coterie.state-machine.resultFailure");

export function asResultFailure(error: unknown): unknown {
  const marked = Object.isExtensible(error) ? error : new Error(String(error));
  return Object.defineProperty(marked, mark, { value: true });
}

/** Whether `apply` has completed its command, and has thrown this error only because it could not copy the result. */
export function isResultFailure(error: unknown): boolean {
  return typeof error === "object" && error !== null && mark in error;
}

/** A session stores these bytes in place of a result that cannot be encoded. Neither `values()` nor `json()` decodes them. */
export const lostResult: Uint8Array = /* @__PURE__ */ Uint8Array.from(
  "\x1f\xffcoterie: no result\xff",
  (one) => one.charCodeAt(0),
);

export function isLostResult(bytes: Uint8Array): boolean {
  return bytes.length === lostResult.length && bytes.every((byte, i) => byte === lostResult[i]);
}

/** Stores `null` for a result that JSON omits, because many commands return `undefined`. */
export function encodeResult<Result>(results: ByteCodec<Result>, result: Result): Uint8Array {
  try {
    const bytes = atOnce("results.encode", results.encode(result));
    if (typeof bytes === "string" && bytes !== "")
      throw new OptionError("The state machine's results.encode must return a Uint8Array, not a string.");
    return bytes;
  } catch (error) {
    if (error instanceof NoJsonError) return results.encode(null as Result);
    throw asResultFailure(error);
  }
}
