import { CheckerOptionError, type WarningCode } from "./errors.ts";

/** Throws `CheckerOptionError` unless the options are an object with only these names. `undefined` counts as omitted. */
export function checkOptionNames(owner: string, options: unknown, names: readonly string[]): void {
  if (typeof options !== "object" || options === null)
    throw new CheckerOptionError(
      `${owner} takes an object with ${names.join(", ")}, not ${describeValue(options)}`,
    );
  for (const [name, value] of Object.entries(options))
    if (value !== undefined && !names.includes(name))
      throw new CheckerOptionError(`${owner} has no option ${name}: use ${names.join(", ")}`);
}

/** Returns `settledAt`, or undefined if it is not set. Throws `CheckerOptionError` if it is not a time. */
export function settledAtOf({ settledAt }: { readonly settledAt?: unknown }): number | undefined {
  if (settledAt === undefined || settledAt === null) return undefined;
  if (typeof settledAt === "number" && !Number.isNaN(settledAt)) return settledAt;
  throw new CheckerOptionError(
    `settledAt must be a number in the history's unit of time, not ${describeValue(settledAt)}`,
  );
}

export function warn(code: WarningCode, message: string): void {
  globalThis.process?.emitWarning?.(message, { code });
}

/** Formats a value for an error message. Strings are quoted, so that "5" differs from 5. */
export function describeValue(value: unknown): string {
  if (typeof value !== "object" && typeof value !== "string") return String(value);
  return JSON.stringify(value, (_, inner: unknown) => (typeof inner === "bigint" ? `${inner}n` : inner));
}

/** Whether a value can identify a key, an owner or a write. Objects cannot, because a `Map` compares them by identity. */
export function isId(value: unknown): boolean {
  return ["string", "number", "bigint", "boolean"].includes(typeof value) && !Number.isNaN(value);
}
