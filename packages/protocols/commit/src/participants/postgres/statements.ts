import { checkQuery } from "../query.ts";
import { tokensOf } from "../sql-tokens.ts";

/** Throws `OptionError` if any statement of the text would end the transaction. PostgreSQL runs all of them. */
export function checkStatements(text: string): void {
  if (!/\b(?:COMMIT|END|ABORT|ROLLBACK|PREPARE)\b/i.test(text)) return;
  const bare = tokensOf(text, "postgres")
    .map((token) => (typeof token === "string" ? token : "''"))
    .join(" ");
  // The body of such a function contains semicolons, and ends with END.
  for (const statement of bare.replace(/\bBEGIN\s+ATOMIC\b[\s\S]*?;\s*END\b/gi, " ").split(";"))
    checkQuery({ text: statement });
}

/** Returns the names in the text that may be called functions, both as written and as PostgreSQL folds them. */
export function calledNames(text: string): string[] {
  return [...text.matchAll(/\b(\w+)"?\s*\(/g)].flatMap(([, name]) => [name!, name!.toLowerCase()]);
}
