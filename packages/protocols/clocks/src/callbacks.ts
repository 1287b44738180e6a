// Checks of the functions and options that a program passes. This package has no dependencies, so it cannot use those of @coterie/options.
import { InvalidArgumentError } from "./errors.ts";

export function isPromise(value: unknown): boolean {
  return typeof value === "object" && typeof (value as { then?: unknown } | null)?.then === "function";
}

/** Throws for an `async` function. Other functions can return a promise too, so also check their results. */
export function refuseAsync(name: string, callback: unknown): void {
  if ((callback as { [Symbol.toStringTag]?: string })?.[Symbol.toStringTag] === "AsyncFunction")
    throw refusal(name);
}

/** Returns the result of the callback `name`. Throws if it is a promise. */
export function syncResult<Result>(name: string, result: Result): Result {
  if (!isPromise(result)) return result;
  // An unhandled rejection would end the process.
  if (result instanceof Promise) result.catch(() => {});
  throw refusal(name);
}

/** Returns a result that is compared as a number. NaN counts as a tie, because `Infinity - Infinity` is one. */
export function numberResult(name: string, result: number): number {
  if (!Number.isNaN(Number(result))) return result;
  // The value of an invalid date is NaN too.
  if (typeof syncResult(name, result)?.valueOf() === "number") return result;
  throw new InvalidArgumentError(`${name} must return a number, not a value of the type ${typeof result}.`);
}

/** Throws for an unknown option. Only a plain object counts as options, because a callback gets an index or an event here. */
export function refuseUnknown(call: string, options: object | undefined, names: readonly string[]): void {
  for (const name in options)
    if (!names.includes(name) && options[name as never] !== undefined && isPlain(options))
      throw new InvalidArgumentError(`${call} has no option "${name}". The options are ${names.join(", ")}.`);
}

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function refusal(name: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `${name} must return its result at once, and not a promise. Remove async, and await what it needs beforehand.`,
  );
}
