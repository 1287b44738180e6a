import { GatewayError } from "../client/error.ts";
import type { Problem } from "../client/wire.ts";
import { isNamed } from "../core/error-names.ts";
import { MethodError, ObjectLimitError, ObjectVersionError } from "../errors.ts";
import { REFUSED } from "./refused.ts";

export const UNAVAILABLE: Problem = {
  code: "unavailable",
  message: "The object is not available at the moment.",
};

/** What a client may know about an error. Only messages that were written for clients are passed on. */
export function problemOf(error: unknown): Problem {
  if (error instanceof GatewayError) return { code: error.code, message: error.message };
  const mayCommit = (error as { readonly mayCommit?: unknown } | undefined)?.mayCommit === true;
  if (error instanceof MethodError && error.code === REFUSED)
    return { code: "refused", message: error.message };
  if (isNamed(error, "BusyError"))
    return { code: "busy", message: "The object is busy. Try again later.", mayCommit };
  if (error instanceof ObjectLimitError)
    return { code: "limit", message: "The call exceeds a limit of the object.", mayCommit };
  if (isNamed(error, "TimeoutError", "StoppedError") || error instanceof ObjectVersionError)
    return { ...UNAVAILABLE, mayCommit };
  return { code: "internal", message: "The call has failed on the server.", mayCommit };
}
