// Warns of arguments that a call ignores. These are no errors, because such a program may still get the right result.
import type { Wait } from "@coterie/host";
import { refuseUnknown, warnOfSetting } from "@coterie/node-kit";
import type { Combine } from "../communicator.ts";

/** One list for all calls, because programs pass one object to several of them. */
const matchNames: readonly string[] = ["source", "tag", "bytesMax", "sendTag"];
const waitNames: readonly string[] = ["timeoutMs", "signal"];
const hints: ReadonlyMap<string, string> = new Map([
  ...waitNames.map((name) => [name, "Pass it in the next argument of recv, probe or sendrecv."] as const),
  ...["from", "rank"].map((name) => [name, "Did you mean source?"] as const),
]);

/** Returns `false` if the program has passed a rank or a buffer, as in C. */
export function checkMatch(call: string, match: unknown): boolean {
  if (typeof match !== "object" || Array.isArray(match) || ArrayBuffer.isView(match)) {
    const example = `${call}(${call === "sendrecv" ? "data, to, " : ""}{ source, tag })`;
    warnOfSetting(
      `${call} ignores a positional source, tag or buffer, and matches any message. Write ${example}.`,
    );
    return false;
  }
  // A received message, with its `data`, selects the next one of its source and tag.
  for (const name in match)
    if (!matchNames.includes(name) && name !== "data")
      refuseUnknown(call, { [name]: match[name as keyof object] }, matchNames, undefined, hints);
  return true;
}

/** Returns `wait`, unless it is the tag of a call such as `recv(1, 0)`, which needs no second warning. */
export function checkReceive(call: string, match: unknown, wait: Wait | undefined): Wait | undefined {
  return checkMatch(call, match) || typeof wait === "object" ? wait : undefined;
}

export function checkWait(wait: Wait | undefined): void {
  if (wait === undefined) return;
  if (typeof wait === "object") refuseUnknown("An operation of MPI", wait, waitNames);
  else warnOfSetting("An operation of MPI ignores its last argument. To limit the wait, pass { timeoutMs }.");
}

/** Also checks each result, because a function that is not `async` can return a promise too. */
export function checkedCombine<T>(call: string, combine: Combine<T>): Combine<T> {
  const warn = (): void =>
    warnOfSetting(
      `${call} does not await the result of combine, so it combines or sends promises instead of values. Remove async.`,
    );
  if (Object.prototype.toString.call(combine) === "[object AsyncFunction]") warn();
  return (lower, upper) => {
    const result = combine(lower, upper);
    if (result instanceof Promise) warn();
    return result;
  };
}
