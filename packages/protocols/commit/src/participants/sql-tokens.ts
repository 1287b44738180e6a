// Splits SQL into tokens.

/** A keyword, a name or a sign in lower case, or the content of a string, a quoted name or a parameter. */
export type Token = string | { readonly quoted: string };
export type Dialect = "postgres" | "mysql";

const patterns: Readonly<Record<Dialect, RegExp>> = {
  postgres:
    /\s+|--[^\n\r]*|\/\*|[eE]'(?<escaped>[^'\\]*(?:(?:\\[\s\S]|'')[^'\\]*)*)'|'(?<plain>[^']*(?:''[^']*)*)'|"(?<name>[^"]*(?:""[^"]*)*)"|(?<tag>\$(?:[^\W\d]\w*)?\$)(?<body>[\s\S]*?)\k<tag>|\$(?<parameter>\d+)|(?<word>[\w\x80-\uffff][\w$\x80-\uffff]*|::|\S)/y,
  // The server runs the content of a comment that begins with an exclamation mark.
  mysql:
    /\s+|(?:#|--(?=\s))[^\n]*|\/\*M?!\d*|\/\*[\s\S]*?\*\/|'(?<escaped>[^'\\]*(?:(?:\\[\s\S]|'')[^'\\]*)*)'|"(?<body>[^"\\]*(?:(?:\\[\s\S]|"")[^"\\]*)*)"|`(?<name>[^`]*(?:``[^`]*)*)`|(?<word>[\w$\x80-\uffff]+|\S)/y,
};

/** `values` replace PostgreSQL's parameters. */
export function tokensOf(text: string, dialect: Dialect, values?: readonly unknown[]): Token[] {
  const [tokens, pattern]: [Token[], RegExp] = [[], patterns[dialect]];
  for (let at = 0; at < text.length;) {
    pattern.lastIndex = at;
    const match = pattern.exec(text)!;
    at = match[0] === "/*" ? endOfComment(text, at) : pattern.lastIndex;
    const { escaped, plain, name, body, parameter, word } = match.groups!;
    const quoted = escaped ?? plain?.replaceAll("''", "'") ?? name ?? body;
    if (quoted !== undefined) tokens.push({ quoted });
    else if (word !== undefined) tokens.push(word.toLowerCase());
    else if (parameter !== undefined) tokens.push(tokenOf(values?.[Number(parameter) - 1]));
  }
  return tokens;
}

function tokenOf(value: unknown): Token {
  if (value === undefined || value === null) return "null";
  return { quoted: typeof value === "object" ? "(object)" : String(value) };
}

/** PostgreSQL's comments can be nested. */
function endOfComment(text: string, start: number): number {
  let depth = 0;
  for (const { 0: sign, index } of text.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += sign === "/*" ? 1 : -1;
    if (depth === 0) return start + index + 2;
  }
  return text.length;
}

/** Splits at the separators outside parentheses. Stops at a closing parenthesis that has no opening one. */
export function split(tokens: readonly Token[], start: number, separator: string): Token[][] {
  const parts: Token[][] = [[]];
  for (let at = start, depth = 0; at < tokens.length; at++) {
    const token = tokens[at]!;
    if (token === "(") depth++;
    if (token === ")" && --depth < 0) break;
    if (token === separator && depth === 0) parts.push([]);
    else parts.at(-1)!.push(token);
  }
  return parts;
}

export const textOf = (token: Token | undefined): string =>
  typeof token === "object" ? token.quoted : (token ?? "");
