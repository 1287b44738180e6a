// Checks of the functions of a state machine whose results are used at once.
import { OptionError } from "./errors.ts";
import type { ByteCodec } from "./state-machine.ts";

type ErrorClass = new (message: string) => Error;

const advice = (name: string): string =>
  `The state machine's ${name} must return its result at once, and not a promise. Remove async.`;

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

const isAsync = (callback: unknown): boolean =>
  Object.prototype.toString.call(callback) === "[object AsyncFunction]";

/** Also handles the promise's rejection, which would end the process. */
function isPromise(result: unknown): boolean {
  if (typeof (result as Partial<PromiseLike<unknown>> | undefined)?.then !== "function") return false;
  if (result instanceof Promise) result.catch(() => {});
  return true;
}

/** Throws if the result of the function `name` is a promise. */
export function atOnce<Result>(name: string, result: Result, Refusal: ErrorClass = OptionError): Result {
  if (isPromise(result)) throw new Refusal(advice(name));
  return result;
}

const warned: Set<string> = /* @__PURE__ */ new Set();

export function warnOnce(text: string): void {
  if (warned.has(text)) return;
  warned.add(text);
  const name = "CoterieStateMachineWarning";
  // A host's logger gets the warnings of the process through this list of @coterie/options, which is no dependency.
  const logger = Reflect.get(globalThis, Symbol.for("coterie.warningListeners"))?.at(-1);
  if (logger) logger.listener(text, name);
  else if (globalThis.process?.emitWarning) globalThis.process.emitWarning(text, name);
  else console.warn(text);
}

/** For a result that a member can do without: warns of a promise, and returns undefined in its place. */
export function unlessPromise<Result>(name: string, result: Result): Result | undefined {
  if (!isPromise(result)) return result;
  warnOnce(`${advice(name)} Its result is ignored.`);
  return undefined;
}

/** Refuses `async` functions whose results are needed at once. Calls none of them. */
export function checkCallbacks(machine: object, Refusal: ErrorClass = OptionError): void {
  const at = (path: string): unknown =>
    path.split(".").reduce<unknown>((owner, key) => (owner as Record<string, unknown>)?.[key], machine);
  for (const name of synchronous) if (isAsync(at(name))) throw new Refusal(advice(name));
}

/** Throws unless the codec returns bytes. */
export function commandBytes<Command>(
  commands: ByteCodec<Command>,
  command: Command,
  Refusal: ErrorClass = OptionError,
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
  Refusal: ErrorClass = OptionError,
): number | undefined {
  if (version && Number.isNaN(Number(atOnce("versionOf", version, Refusal))))
    throw new Refusal(`The state machine's versionOf must return a number, not ${String(version)}.`);
  return version;
}
