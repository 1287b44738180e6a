import { emitWarning } from "./warnings.ts";

/** One of the `tokens` that `parseArgs` of Node.js returns. */
interface Token {
  readonly kind: string;
  readonly name?: string;
  readonly value?: string | undefined;
}

/**
 * Warns of each flag whose earlier value is dropped. It is no error, because a script may override its own defaults this way.
 * @internal
 */
export function warnOfRepeatedFlags(
  tokens: readonly Token[],
  values: Readonly<Record<string, unknown>>,
): void {
  const dropped = tokens.filter(
    ({ name = "", value }) => typeof values[name] === "string" && values[name] !== value,
  );
  for (const name of new Set(dropped.map((token) => token.name)))
    emitWarning(`--${name} is given more than once, and only its last value counts.`);
}
