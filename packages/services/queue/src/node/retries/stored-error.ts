import { describeError, type ErrorInfo } from "@coterie/node-kit";
import { limits } from "../../core/limits.ts";

/** Converts an error to the text that is stored with its message. Undefined for a value that is no object. */
export function encodeError(thrown: unknown): string | undefined {
  if (typeof thrown !== "object" || thrown === null) return undefined;
  return JSON.stringify(describeError(thrown, limits.errorLengthMax));
}

/** The property `cause` for a stored error; no property if there is none. */
export function causeOf(stored: string | undefined): { readonly cause?: ErrorInfo } {
  return stored ? { cause: JSON.parse(stored) as ErrorInfo } : {};
}
