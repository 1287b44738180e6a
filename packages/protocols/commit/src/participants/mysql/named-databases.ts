import { type Token, textOf, tokensOf } from "../sql-tokens.ts";

/** In lower case. It can also be a table and its column. Without `object`, it is certainly a database. */
export type QualifiedName = readonly [database: string, object?: string];

/** How a text may reach other databases. */
export interface Named {
  readonly names: readonly QualifiedName[];
  /** It has a USE statement. */
  readonly switches?: boolean;
  /** It has an EXECUTE statement, whose SQL can come from a variable or an earlier transaction. */
  readonly executes?: boolean;
}

export function namedDatabases(text: string, values?: unknown): Named {
  if (!/\.|\?\?|\b(?:USE|EXECUTE)\b/i.test(text)) return { names: [] };
  const tokens = withNames(tokensOf(text, "mysql"), Array.isArray(values) ? values : [values]);
  const nameAt = (at: number): string => textOf(tokens[at]).toLowerCase();
  const names: QualifiedName[] = [];
  let [switches, executes] = [false, false];
  for (const [at, token] of tokens.entries()) {
    const isVerb = at === 0 || tokens[at - 1] === ";";
    if (token === ".") names.push([nameAt(at - 1), nameAt(at + 1)]);
    else if (token === "execute") executes ||= isVerb || tokens[at + 1] === "immediate";
    else if (token === "use" && isVerb) {
      switches = true;
      names.push([nameAt(at + 1)]);
    }
  }
  return { names, switches, executes };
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
