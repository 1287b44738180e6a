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

/** Returns a result that is compared as a number. NaN only causes a warning, because `Infinity - Infinity` is a valid tie. */
export function numberResult(name: string, result: number): number {
  if (!Number.isNaN(Number(result))) return result;
  // The value of an invalid date is NaN too.
  if (result !== undefined && typeof syncResult(name, result).valueOf() !== "number")
    throw new InvalidArgumentError(`${name} must return a number, not a value of the type ${typeof result}.`);
  warnOnce(`${name} has returned ${result}, which counts as a tie. It should return a number.`);
  return result;
}

/** Returns a new value for a set. A promise only causes a warning, because the program may await the set's values. */
export function valueResult<Value>(name: string, value: Value): Value {
  if (isPromise(value))
    warnOnce(
      `${name} has returned a promise, which the set now has as a value. Remove async, or await each value.`,
    );
  return value;
}

/** Warns of unknown options. They are no error, because earlier releases ignored them. */
export function warnOfOptions(call: string, options: object | undefined, names: readonly string[]): void {
  for (const [name, value] of Object.entries(options ?? {}))
    if (value !== undefined && !names.includes(name))
      warnOnce(`${call} has no option "${name}" and ignores it. The options are ${names.join(", ")}.`);
}

function refusal(name: string): InvalidArgumentError {
  return new InvalidArgumentError(
    `${name} must return its result at once, and not a promise. Remove async, and await what it needs beforehand.`,
  );
}

const warned: Set<string> = /* @__PURE__ */ new Set();

function warnOnce(text: string): void {
  if (warned.has(text) || warned.size >= 1_000) return;
  warned.add(text);
  const name = "CoterieOptionWarning";
  // A host's logger gets the warnings of the process through this list of @coterie/options, which is no dependency.
  const logger = Reflect.get(globalThis, Symbol.for("coterie.warningListeners"))?.at(-1);
  if (logger) logger.listener(text, name);
  else if (globalThis.process?.emitWarning) globalThis.process.emitWarning(text, name);
  else console.warn(text);
}
