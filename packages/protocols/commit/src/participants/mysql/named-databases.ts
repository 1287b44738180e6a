import { type Token, textOf, tokensOf } from "../sql-tokens.ts";

/** In lower case. It can also be a table and its column. */
export type QualifiedName = readonly [database: string, object: string];

/** Returns the names with which a text may reach another database. */
export function qualifiedNames(text: string, values?: unknown): QualifiedName[] {
  if (!/\.|\?\?/.test(text)) return [];
  const tokens = withNames(tokensOf(text, "mysql"), Array.isArray(values) ? values : [values]);
  const nameAt = (at: number): string => textOf(tokens[at]).toLowerCase();
  return tokens.flatMap((token, at) => (token === "." ? [[nameAt(at - 1), nameAt(at + 1)] as const] : []));
}

/** Replaces each `??` with its name or list of names, as `mysql2` does. */
function withNames(tokens: readonly Token[], values: readonly unknown[]): Token[] {
  let index = -1;
  return tokens.flatMap((token, at): Token | Token[] => {
    if (token !== "?") return token;
    if (tokens[at - 1] === "?") return [];
    index++;
    if (tokens[at + 1] !== "?") return token;
    return [values[index]]
      .flat(3)
      .join(",")
      .split(/([.,])/)
      .map((part) => (part === "." ? part : { quoted: part }));
  });
}
