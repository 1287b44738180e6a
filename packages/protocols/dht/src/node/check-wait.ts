import { OptionError, refuseUnknown } from "@coterie/options";
import type { Wait } from "@coterie/ports";

const names = ["timeoutMs", "signal"] as const;
const further: Readonly<Record<string, readonly string[]>> = { put: ["seen", "ttlMs"], delete: ["seen"] };

/** Validates the last argument of a call. Throws `OptionError`. */
export function checkWait(call: string, wait: Wait): void {
  if (typeof wait !== "object" || wait === null)
    throw new OptionError(`The last argument of ${call} must be { timeoutMs, signal }, not ${String(wait)}.`);
  refuseUnknown(call, wait, [...names, ...(further[call] ?? [])]);
  const { timeoutMs, signal } = wait;
  if (timeoutMs !== undefined && !(typeof timeoutMs === "number" && timeoutMs >= 0))
    throw new OptionError(`timeoutMs must be a number of at least 0, not ${String(timeoutMs)}.`);
  if (signal !== undefined && typeof (signal as AbortSignal | null)?.throwIfAborted !== "function")
    throw new OptionError(`signal must be an AbortSignal, not ${String(signal)}.`);
}
