// Warns of arguments that have no effect. These are no errors, because such a program may still get the right result.
import { refuseUnknown, warnOfSetting } from "@coterie/node-kit";

/** One list for all calls, because programs pass one object to several of them. */
const optionNames: readonly string[] = ["fee", "depth", "timeoutMs", "signal"];

/** `example`: the option that a number in this place probably means. */
export function checkOptions(call: string, options: unknown, example: string): void {
  if (typeof options === "object") refuseUnknown(call, options ?? undefined, optionNames);
  else warnOfSetting(`${call} ignores its last argument. Pass an object, such as { ${example} }.`);
}

export function checkPayment(call: string, payment: unknown): void {
  if (typeof payment === "object" && payment !== null)
    warnOfSetting(
      `${call} takes the id of a payment, and finds none for an object. Pass await chain.pay(...).`,
    );
}
