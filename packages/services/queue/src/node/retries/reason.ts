import { errorText } from "@coterie/node-kit";
import { retryDelayOf } from "@coterie/service-kit/internal";
import { limits } from "../../core/limits.ts";
import type { NotifyOptions, RejectOptions } from "../../options.ts";
import { summaryOf } from "./error-summary.ts";

/** The maximum length of a thrown error's text in a warning. */
const warningLengthMax = 8_000;

/**
 * Converts any thrown value to a `reason` for `reject`: its message and its causes, in at most 1,000 characters. For programs
 * that receive messages with `get`; `notify` converts errors automatically.
 */
export function reasonOf(thrown: unknown): string {
  const text = summaryOf(thrown);
  const max = limits.reasonLengthMax;
  // The cut may split a surrogate pair.
  return text.length > max ? `${text.slice(0, max - 1).toWellFormed()}…` : text;
}

/** Converts any thrown value to text for a warning, including the stack. Keeps the beginning and the end of a long text. */
export function warningOf(thrown: unknown): string {
  const stack = errorText(thrown, "stack");
  const text = stack === "[object Object]" ? summaryOf(thrown) : stack;
  const half = warningLengthMax / 2;
  return text.length > 2 * half ? `${text.slice(0, half)} … ${text.slice(-half)}` : text;
}

/**
 * The options of `reject` for an error of a handler. If `retryAfterMs` throws or returns no delay, the process prints a warning,
 * and the queue's back-off applies. A `NonRetryableError` is final, whatever `retryAfterMs` would return.
 */
export function rejectionOf<Message>(
  error: unknown,
  message: Message,
  retryAfterMs?: NotifyOptions<Message>["retryAfterMs"],
): RejectOptions {
  return { reason: reasonOf(error), retryAfterMs: retryDelayOf(error, message, retryAfterMs), cause: error };
}
