// A promise is truthy, and is no state or value. So a callback whose result is used at once must not return one.
import { InvalidArgumentError } from "./errors.ts";

/** Throws for an `async` function. Other functions can return a promise too, so also use `syncResult`. */
export function refuseAsync(name: string, callback: unknown): void {
  if ((callback as { [Symbol.toStringTag]?: string })?.[Symbol.toStringTag] === "AsyncFunction")
    throw refusal(name);
}

/** Returns the result of the callback `name`. Throws if it is a promise. */
export function syncResult<Result>(name: string, result: Result): Result {
  if (typeof result !== "object" || typeof (result as { then?: unknown } | null)?.then !== "function")
    return result;
  // An unhandled rejection would end the process.
  if (result instanceof Promise) result.catch(() => {});
  throw refusal(name);
}

function refusal(name: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `${name} must return its result at once, and not a promise. Remove async, and await what it needs beforehand.`,
  );
}
