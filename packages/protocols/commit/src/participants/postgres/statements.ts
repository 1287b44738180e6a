import { checkQuery } from "../query.ts";

/** Comments, strings with and without escapes, quoted names, dollar-quoted strings, and words, which may contain `$`. */
const tokens =
  /--.*|\/\*[\s\S]*?\*\/|[eE]'(?:[^'\\]|\\[\s\S]|'')*'|'[^']*'|"[^"]*"|(\$(?:[^\W\d]\w*)?\$)[\s\S]*?\1|([\w][\w$]*)/g;

/** Throws `OptionError` if any statement of the text would end the transaction. PostgreSQL runs all of them. */
export function checkStatements(text: string): void {
  if (!text.includes(";")) return;
  const bare = text.replace(tokens, (_token, _tag, word?: string) => word ?? " ");
  // The body of such a function contains semicolons, and ends with END.
  for (const statement of bare.replace(/\bBEGIN\s+ATOMIC\b[\s\S]*?;\s*END\b/gi, " ").split(";"))
    checkQuery({ text: statement });
}

/** Returns the names in the text that may be called functions, both as written and as PostgreSQL folds them. */
export function calledNames(text: string): string[] {
  return [...text.matchAll(/\b(\w+)"?\s*\(/g)].flatMap(([, name]) => [name!, name!.toLowerCase()]);
}
