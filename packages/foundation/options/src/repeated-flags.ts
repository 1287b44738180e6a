import { OptionError, type OptionErrorClass } from "./errors.ts";

/** One of the `tokens` that `parseArgs` of Node.js returns. */
interface Token {
  readonly kind: string;
  readonly name?: string;
  readonly value?: string | undefined;
}

/** Throws if a flag that takes one value was given two different ones, because `parseArgs` drops all but the last. */
export function refuseRepeatedFlags(
  tokens: readonly Token[],
  values: Readonly<Record<string, unknown>>,
  ErrorClass: OptionErrorClass = OptionError,
): void {
  const dropped = tokens.find(
    ({ name = "", value }) => typeof values[name] === "string" && values[name] !== value,
  );
  if (dropped) throw new ErrorClass(`--${dropped.name} is given more than once. Give it only one value.`);
}
