import { OptionError } from "@coterie/options";
import { KeyReusedError, RefusedError, ResultNotKeptError } from "../errors.ts";
import type { ServiceOutcome } from "./messages.ts";

const keyLengthMax = 1_024;

/** Throws `OptionError`. */
export function checkKey(key: unknown): void {
  if (key !== undefined && (typeof key !== "string" || key === "" || key.length > keyLengthMax))
    throw new OptionError(`key must be a string of 1 to ${keyLengthMax} characters.`);
}

/** The error for a command without a result. `busy` creates the error for a shard without room. */
export function errorOf(
  outcome: ServiceOutcome,
  key: string | undefined,
  busy: (text: string) => Error,
): Error {
  if (outcome.is === "refused") return new RefusedError(outcome.reason);
  if (outcome.is === "not-kept") return new ResultNotKeptError({ cause: new Error(outcome.reason) });
  if (outcome.is !== "full") return new KeyReusedError(key!);
  return busy(
    "The shard has no room for a key until older keys expire. Raise keysMax, or lower keyTimeoutMs.",
  );
}
