import { OptionError, shareClass } from "@coterie/options";
import type { ApiCode } from "./codes.ts";

/** A response that is not a success: its status and JSON body. */
export class Problem extends Error {
  override readonly name = "Problem";
  readonly status: number;
  /** A stable error code for programs. */
  readonly code: ApiCode | (string & {});
  /** Additional fields of the body. */
  readonly details: Readonly<Record<string, string | number | boolean>>;

  constructor(status: number, code: string, message: string, details: Problem["details"] = {}) {
    super(message);
    this.status = status;
    this.code = code;
    this.details = details;
  }

  /** The body: `{ error: { code, message, ... } }`. */
  toJSON(): { error: Record<string, string | number | boolean> } {
    return { error: { code: this.code, message: this.message, ...this.details } };
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(Problem, "server-shell.Problem");
}

const waitMsDefault = 5_000;
const waitMsMax = 60_000;

/** Reads from `?timeoutMs=` how long a node may wait for the cluster. Throws `Problem`. */
export function timeoutMsOf(query: { readonly timeoutMs?: string }): number {
  return wholeNumber("timeoutMs", query.timeoutMs ?? waitMsDefault, [1, waitMsMax], "MALFORMED_TIMEOUT");
}

/** Reads a whole number from a query. Throws `Problem`. */
export function wholeNumber(
  name: string,
  given: string | number,
  [min, max]: readonly [min: number, max: number],
  code: string,
): number {
  const number = Number(given);
  if (String(given).trim() !== "" && Number.isInteger(number) && number >= min && number <= max)
    return number;
  throw new Problem(400, code, `${name} must be a whole number from ${min} to ${max}.`);
}

/** Reads `?consistency=`. Throws `Problem`. */
export function consistencyOf(query: { readonly consistency?: string }): "linearizable" | "stale" {
  const asked = query.consistency ?? "linearizable";
  if (asked === "linearizable" || asked === "stale") return asked;
  throw new Problem(
    400,
    "UNKNOWN_CONSISTENCY",
    `consistency=${String(asked).slice(0, 40)} is unknown: use linearizable (the default) or stale.`,
  );
}

export const keyNotFound = (): Problem => new Problem(404, "KEY_NOT_FOUND", "The key does not exist.");

export const unavailable = (why: string): Problem =>
  new Problem(503, "STORE_UNAVAILABLE", why, { mayHaveHappened: false });

/** Runs a decoder, and turns its refusal into a `Problem`. */
export function wellFormed<Value>(decode: () => Value): Value {
  try {
    return decode();
  } catch (error) {
    throw error instanceof OptionError ? new Problem(400, "MALFORMED_REQUEST", error.message) : error;
  }
}
