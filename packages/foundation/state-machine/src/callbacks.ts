// Checks of the functions of a state machine whose results are used at once.
import { emitWarning, isPromise, type OptionErrorClass, refuseAsync, syncResult } from "@coterie/options";
import { OptionError } from "./errors.ts";
import type { ByteCodec } from "./state-machine.ts";

const named = (name: string): string => `The state machine's ${name}`;

const synchronous: readonly string[] = [
  "fresh",
  "versionOf",
  "urgencyOf",
  "digest",
  "prepareApply",
  "snapshot",
  "commands.encode",
  "commands.decode",
  "results.encode",
];

/** Throws if the result of the function `name` is a promise. */
export function atOnce<Result>(
  name: string,
  result: Result,
  Refusal: OptionErrorClass = OptionError,
): Result {
  return isPromise(result) ? syncResult(named(name), result, Refusal) : result;
}

const warned: Set<string> = /* @__PURE__ */ new Set();

export function warnOnce(text: string): void {
  if (warned.has(text)) return;
  warned.add(text);
  emitWarning(text, "CoterieStateMachineWarning");
}

/** For a result that a member can do without: warns of a promise, and returns undefined in its place. */
export function unlessPromise<Result>(name: string, result: Result): Result | undefined {
  try {
    return atOnce(name, result, Error);
  } catch (error) {
    warnOnce(`${(error as Error).message} Its result is ignored.`);
    return undefined;
  }
}

/** Refuses `async` functions whose results are needed at once. Calls none of them. */
export function checkCallbacks(machine: object, Refusal: OptionErrorClass = OptionError): void {
  const at = (path: string): unknown =>
    path.split(".").reduce<unknown>((owner, key) => (owner as Record<string, unknown>)?.[key], machine);
  for (const name of synchronous) refuseAsync(named(name), at(name), Refusal);
}

/** Throws unless the codec returns bytes. */
export function commandBytes<Command>(
  commands: ByteCodec<Command>,
  command: Command,
  Refusal: OptionErrorClass = OptionError,
): Uint8Array {
  if (commands?.encode === undefined)
    throw new Refusal(
      "The state machine has no codec in commands. Create it with stateMachine(), or set commands to values().",
    );
  const bytes: unknown = commands.encode(command);
  if (bytes instanceof Uint8Array) return bytes;
  atOnce("commands.encode", bytes, Refusal);
  if (bytes instanceof ArrayBuffer || (typeof bytes === "object" && bytes !== null && "length" in bytes))
    return new Uint8Array(bytes as ArrayLike<number>);
  throw new Refusal(
    `The state machine's commands.encode must return a Uint8Array, not a value of type ${typeof bytes}.`,
  );
}

/** Checks the result of `versionOf` before its command gets into the log. */
export function checkedVersion(
  version: number | undefined,
  Refusal: OptionErrorClass = OptionError,
): number | undefined {
  if (version && Number.isNaN(Number(atOnce("versionOf", version, Refusal))))
    throw new Refusal(`The state machine's versionOf must return a number, not ${String(version)}.`);
  return version;
}
