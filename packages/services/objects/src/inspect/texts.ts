import { createHash } from "node:crypto";
import { inspect } from "node:util";
import type { ErrorInfo } from "@coterie/node-kit";
import { encode, isRich } from "../core/values/json.ts";
import type { ErrorView } from "./views.ts";

export const cut = (text: string, lengthMax: number): string =>
  text.length > lengthMax ? `${text.slice(0, lengthMax).toWellFormed()}…` : text;

/** A stored value as JSON, or like `console.log` if JSON cannot represent it. */
export function valueText(value: unknown, lengthMax: number): string | undefined {
  if (value === undefined) return undefined;
  const stored = encode(value, "The value");
  if (isRich(stored)) return cut(inspect(value, { depth: 8, maxStringLength: lengthMax }), lengthMax);
  // Indenting a large value takes long, and most of it would be cut.
  return cut(stored.length > lengthMax ? stored : JSON.stringify(value, null, 2), lengthMax);
}

export const lineOf = ({ name, message }: ErrorInfo): string =>
  cut(message.trim().split("\n", 1)[0] || name, 300);

/** An error and its causes. A stored error has at most eight. */
export const chainOf = (error: ErrorInfo): ErrorInfo[] => [
  error,
  ...[...(error.errors ?? []), ...(error.cause ? [error.cause] : [])].flatMap(chainOf),
];

export function errorView(error: ErrorInfo | undefined): ErrorView | undefined {
  if (error === undefined) return undefined;
  const parts = chainOf(error).map(({ name, message, stack = "" }) =>
    stack.includes(message) && stack !== "" ? stack : `${name}: ${message}\n${stack}`.trimEnd(),
  );
  return { line: lineOf(error), details: cut(parts.join("\n\nCaused by: "), 8_000) };
}

/** The same for errors that differ only in words with a digit or an `@`, such as ids and addresses. */
export function groupKeyOf(prefix: string, type: string, error: ErrorInfo): string {
  const pattern = lineOf(error).replaceAll(/[\w.@+-]+/g, (word) => (/[\d@]/.test(word) ? "#" : word));
  return createHash("sha256")
    .update(JSON.stringify([prefix, type, error.name, pattern]))
    .digest("hex")
    .slice(0, 12);
}
