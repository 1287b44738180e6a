import { refuseUnknown } from "@coterie/options";
import { StoreOptionError } from "./errors.ts";

const wait: readonly string[] = ["timeoutMs", "signal"];
const read: readonly string[] = [...wait, "revision", "consistency", "maxStalenessMs"];

type Call =
  "get" | "put" | "delete" | "range" | "entries" | "txn" | "watch" | "lease" | "compact" | "historyId";

/** The options of each call. */
const names: Readonly<Record<Call, readonly string[]>> = {
  get: read,
  put: [...wait, "lease"],
  delete: wait,
  range: [...read, "limit"],
  entries: [...read, "limit"],
  txn: wait,
  watch: ["from", "signal"],
  lease: [...wait, "ttlMs"],
  compact: wait,
  historyId: wait,
};

/** Checks the options of a call. Throws `StoreOptionError`. */
export function given<Options extends object>(call: Call, options: Options | undefined): Options {
  if (options === undefined) return {} as Options;
  if (typeof options !== "object" || options === null)
    throw new StoreOptionError(`The options of ${call} must be an object, not ${String(options)}.`);
  refuseUnknown(call, options, names[call], StoreOptionError);
  const { signal } = options as { readonly signal?: unknown };
  if (signal !== undefined && typeof (signal as AbortSignal | null)?.throwIfAborted !== "function")
    throw new StoreOptionError(`signal must be an AbortSignal, not ${String(signal)}.`);
  return options;
}

const ttlMsMin = 100;
const ttlMsMax = 30 * 24 * 3_600_000;

export function demandTtl(ttlMs: number): number {
  if (Number.isSafeInteger(ttlMs) && ttlMs >= ttlMsMin && ttlMs <= ttlMsMax) return ttlMs;
  throw new StoreOptionError(
    `ttlMs must be a whole number from ${ttlMsMin} to ${ttlMsMax}, not ${String(ttlMs)}.`,
  );
}
