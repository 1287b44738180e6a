import { isPlainObject, refuseUnknown, syncResult } from "@coterie/options";
import { InvalidArgumentError } from "./errors.ts";

/** Returns a result that is compared as a number. NaN counts as a tie, because `Infinity - Infinity` is one. */
export function numberResult(name: string, result: number): number {
  if (!Number.isNaN(Number(result))) return result;
  // The value of an invalid date is NaN too.
  if (typeof syncResult(name, result, InvalidArgumentError)?.valueOf() === "number") return result;
  throw new InvalidArgumentError(`${name} must return a number, not a value of the type ${typeof result}.`);
}

/** Throws for an unknown option. */
export function checkOptions(call: string, options: object | undefined, names: readonly string[]): void {
  if (isPlainObject(options)) refuseUnknown(call, options, names, InvalidArgumentError);
}
