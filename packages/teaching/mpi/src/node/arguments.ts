// Refuses arguments that a call would ignore.
import { OptionError, refuseAsync, refuseUnknown, syncResult } from "@coterie/options";
import type { Wait } from "@coterie/ports";
import type { Combine } from "../communicator.ts";

/** One list for all calls, because programs pass one object to several of them. */
const matchNames: readonly string[] = ["source", "tag", "bytesMax", "sendTag"];
const waitNames: readonly string[] = ["timeoutMs", "signal"];
const hints: ReadonlyMap<string, string> = new Map([
  ...waitNames.map((name) => [name, "Pass it in the next argument of recv, probe or sendrecv."] as const),
  ...["from", "rank"].map((name) => [name, "Did you mean source?"] as const),
]);

/** A program that follows C passes a rank or a buffer, which would match any message. */
export function checkMatch(call: string, match: unknown): void {
  if (typeof match !== "object" || Array.isArray(match) || ArrayBuffer.isView(match)) {
    const example = `${call}(${call === "sendrecv" ? "data, to, " : ""}{ source, tag })`;
    throw new OptionError(`${call} takes no positional source, tag or buffer. Write ${example}.`);
  }
  // A received message, with its `data`, selects the next one of its source and tag.
  for (const name in match)
    if (!matchNames.includes(name) && name !== "data")
      refuseUnknown(call, { [name]: match[name as keyof object] }, matchNames, OptionError, hints);
}

export function checkWait(wait: Wait | undefined): void {
  if (wait === undefined) return;
  if (typeof wait !== "object")
    throw new OptionError(
      "An operation of MPI takes an object as its last argument. To limit the wait, pass { timeoutMs }.",
    );
  refuseUnknown("An operation of MPI", wait, waitNames);
}

/** Also checks each result, because a function that is not `async` can return a promise too. */
export function checkedCombine<T>(combine: Combine<T>): Combine<T> {
  refuseAsync("combine", combine);
  return (lower, upper) => syncResult("combine", combine(lower, upper));
}
