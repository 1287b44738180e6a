// A promise is truthy, and encodes as an empty object. So a callback whose result is used at once must not return one.
import { OptionError, type OptionErrorClass } from "./errors.ts";

/**
 * Throws if the option `name` is an `async` function. Other functions can return a promise too, so also use `syncResult`.
 */
export function refuseAsync(
  name: string,
  callback: unknown,
  ErrorClass: OptionErrorClass = OptionError,
): void {
  if (Object.prototype.toString.call(callback) === "[object AsyncFunction]")
    throw new ErrorClass(advice(name));
}

/** Whether `await` would wait for the value. */
export function isPromise(value: unknown): boolean {
  if (typeof value !== "object" && typeof value !== "function") return false;
  return typeof (value as { then?: unknown } | null)?.then === "function";
}

/** Returns the result of the callback `name`. Throws if it is a promise. */
export function syncResult<Result>(
  name: string,
  result: Result,
  ErrorClass: OptionErrorClass = OptionError,
): Result {
  if (!isPromise(result)) return result;
  // An unhandled rejection would end the process.
  if (result instanceof Promise) result.catch(() => {});
  throw new ErrorClass(advice(name));
}

const advice = (name: string): string =>
  `${name} must return its result at once, and not a promise. Remove async, and await what it needs beforehand.`;
