// Refuses arguments that would have no effect.
import { OptionError, refuseUnknown } from "@coterie/options";

/** One list for all calls, because programs pass one object to several of them. */
const optionNames: readonly string[] = ["fee", "depth", "timeoutMs", "signal"];

/** `example`: the option that a number in this place probably means. */
export function checkOptions(call: string, options: unknown, example: string): void {
  if (typeof options === "object") refuseUnknown(call, options ?? undefined, optionNames);
  else throw new OptionError(`The last argument of ${call} must be an object, such as { ${example} }.`);
}

export function checkPayment(call: string, payment: unknown): void {
  if (typeof payment === "object" && payment !== null)
    throw new OptionError(`${call} takes the id of a payment, not an object. Pass await chain.pay(...).`);
}
