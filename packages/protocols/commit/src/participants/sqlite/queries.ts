// Runs a user's query, unless SQLite would silently do something else than the query says.
import { OptionError } from "@coterie/options";
import { isBlank } from "../query.ts";
import { type Connection, freeing } from "./connection.ts";
import { tokensOf } from "./tokens.ts";

/** Returns the query's rows. Throws `OptionError`, or the error of SQLite. */
export function runQuery(connection: Connection, text: string, values: unknown): unknown[] {
  const statement = connection.database.prepare(text);
  using _ = freeing(statement);
  if (!isBlank(text.slice(statement.sourceSQL?.length ?? text.length)))
    throw new OptionError("SQLite runs one statement per query. Send each one separately.");
  const tokens = tokensOf(text);
  checkForeignKeys(connection, tokens);
  return statement.all(...argumentsOf(tokens, values));
}

/** SQLite ignores the setting inside a transaction, so rebuilding a table would delete the rows that refer to it. */
function checkForeignKeys(connection: Connection, tokens: readonly string[]): void {
  if (tokens[0]?.toLowerCase() !== "pragma") return;
  const words = tokens.map((one) => one.toLowerCase().replace(/^['"`[](.*).$/, "$1"));
  const [name, sign, value = ""] = words.slice(words[2] === "." ? 3 : 1).filter((word) => word !== "+");
  if (name !== "foreign_keys" || sign === undefined) return;
  const isOn = ["on", "yes", "true"].includes(value) || Number(value) >= 1;
  if (isOn !== Boolean(connection.value("PRAGMA foreign_keys")))
    throw new OptionError(
      "PRAGMA foreign_keys has no effect inside a transaction. Rebuild tables through a connection of your own, before the coordinator starts.",
    );
}

/** Returns the placeholders' names, and how many of them take a value by position. SQLite numbers both kinds together. */
function placeholdersOf(tokens: readonly string[]): { names: Set<string>; count: number } {
  const names = new Set<string>();
  let last = 0;
  for (const one of tokens) {
    if (one[0] === "?") last = one === "?" ? last + 1 : Math.max(last, Number(one.slice(1)));
    else if (":@#$".includes(one[0]!) && !names.has(one)) {
      names.add(one);
      last++;
    }
  }
  return { names, count: last - names.size };
}

/** `node:sqlite` takes a leading object of any class for the named values, and binds NULL to a placeholder without a value. */
function argumentsOf(tokens: readonly string[], values: unknown): unknown[] {
  if (!Array.isArray(values)) throw new OptionError("The values of a query must be an array.");
  const { names, count } = placeholdersOf(tokens);
  const hasNamed = isObject(values[0]) && (names.size > 0 || values.length > count);
  const used = new Set([...names].flatMap((name) => [name, name.slice(1)]));
  const named = Object.entries(hasNamed ? values[0] : {}).map(
    // SQLite refuses the other fields, or ignores them with `allowUnknownNamedParameters`.
    ([name, value]) => [name, used.has(name) ? exact(value) : null] as const,
  );
  const positional = Array.from(hasNamed ? values.slice(1) : values, exact);
  const given = new Set(named.map(([name]) => name));
  for (const name of names)
    if (!given.has(name) && !given.has(name.slice(1)))
      throw new OptionError(
        `The query has no value for ${name}. Pass named values as one object of strings, numbers, bigints, bytes or null, before the others.`,
      );
  if (positional.length < count)
    throw new OptionError(
      `The query has ${count} placeholders, but ${positional.length} values. Pass null for a missing value.`,
    );
  return [Object.fromEntries(named), ...positional];
}

function isObject(value: unknown): boolean {
  return (
    typeof value === "object" &&
    value !== null &&
    !ArrayBuffer.isView(value) &&
    !(value instanceof ArrayBuffer)
  );
}

function exact(value: unknown): unknown {
  // `node:sqlite` would bind NULL, so a misspelled property would erase a column.
  if (value === undefined)
    throw new OptionError("A value of the query is undefined. Pass null for a missing value.");
  if (isObject(value) || Number.isNaN(value) || (typeof value === "string" && !value.isWellFormed()))
    throw new OptionError(
      "SQLite cannot store dates, objects, NaN or half of a surrogate pair. Convert the value to a string, a number, a bigint or bytes.",
    );
  return value;
}
