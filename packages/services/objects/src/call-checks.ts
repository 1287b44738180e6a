// The checks of what an application passes to calls.

import { refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import { idLengthMax, pageMax } from "./core/limits.ts";
import type { CallOptions } from "./definition.ts";
import { ObjectOptionError } from "./errors.ts";

/** Throws `ObjectOptionError`. */
export function checkWait(call: string, options: Wait, others: readonly string[] = []): void {
  if (typeof options !== "object" || options === null)
    throw new ObjectOptionError(`The options of ${call} must be an object, not ${String(options)}.`);
  refuseUnknown(call, options, ["signal", "timeoutMs", ...others], ObjectOptionError);
  const { signal, timeoutMs = 0 } = options;
  if (typeof timeoutMs !== "number" || !(timeoutMs >= 0))
    throw new ObjectOptionError(`timeoutMs must be a number of at least 0, not ${String(timeoutMs)}.`);
  if (signal !== undefined && typeof signal?.throwIfAborted !== "function")
    throw new ObjectOptionError("signal must be an AbortSignal.");
}

/** Throws `ObjectOptionError`. */
export function checkCall(method: string, args: readonly unknown[], options: CallOptions): void {
  if (typeof method !== "string" || method.length > 256)
    throw new ObjectOptionError("The name of a method must be a string of at most 256 characters.");
  if (!Array.isArray(args)) throw new ObjectOptionError("The arguments of a call must be an array.");
  checkWait("call", options, ["id", "caller", "ageMs", "onSequence"]);
  const { id, ageMs = 0, onSequence } = options;
  if (!Number.isFinite(ageMs) || ageMs < 0)
    throw new ObjectOptionError(`ageMs must be a number of at least 0, not ${String(ageMs)}.`);
  if (onSequence !== undefined && typeof onSequence !== "function")
    throw new ObjectOptionError("onSequence must be a function.");
  if (id !== undefined && (typeof id !== "string" || id === "" || id.length > idLengthMax))
    throw new ObjectOptionError(`The id of a call must be a string of 1 to ${idLengthMax} characters.`);
}

/** Throws `ObjectOptionError`. */
export function whole(name: string, value: number): number {
  if (Number.isSafeInteger(value)) return value;
  throw new ObjectOptionError(`${name} must be a whole number, not ${String(value)}.`);
}

/** Throws `ObjectOptionError`. */
export function demandLimit(limit: number): void {
  if (whole("limit", limit) < 1 || limit > pageMax)
    throw new ObjectOptionError(`limit must be from 1 to ${pageMax}, not ${limit}.`);
}
