import { textOf, tokensOf } from "../sql-tokens.ts";

/** Returns, in lower case, the names that a statement may use as databases. The values count if it has a placeholder for names. */
export function namedDatabases(text: string, values?: unknown): string[] {
  const tokens = text.includes(".") ? tokensOf(text, "mysql") : [];
  const names = tokens.filter((_, at) => tokens[at + 1] === ".").map(textOf);
  if (text.includes("??"))
    for (const value of [values].flat(3)) if (typeof value === "string") names.push(value.split(".", 1)[0]!);
  return [...new Set(names.map((name) => name.toLowerCase()))];
}
