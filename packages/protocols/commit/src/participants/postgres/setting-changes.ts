// Reads from a query's text which settings its statements change.
import { split, type Token, textOf, tokensOf } from "../sql-tokens.ts";

export interface SettingChange {
  /** In lower case. The role is the setting `role`. Undefined for `RESET ALL`. */
  readonly name: string | undefined;
  /** Undefined for the default. A computed name or value is the text of its expression, in parentheses. */
  readonly value: string | undefined;
  readonly isLocal: boolean;
}

export interface Statement {
  readonly changes: readonly SettingChange[];
  /** It reads and writes no rows, and can run again unnoticed if the transaction begins again. */
  readonly canRepeat: boolean;
  /** LOCK TABLE takes no snapshot, but cannot run again without releasing its lock first. */
  readonly locksTable?: boolean;
}

/** Does not match the SET of an UPDATE, because reading a long text takes time. */
const maySet = /set_config|SET\s+LOCAL|SET\b(?<=(?:^|;|\*\/|--[^\n\r]*[\n\r])\s*(?:RE)?SET)/i;

const usesRows = /^\s*(?:SELECT|INSERT|UPDATE|DELETE|WITH)\b/i;
/** These take no snapshot, and a rollback undoes them. */
const control = /^(?:begin|start|savepoint|release|rollback|show|notify|listen|unlisten)$/;

/** The functions that return the same if the transaction begins again. */
const repeatable = /^(?:set_config|current_setting|cast|coalesce|nullif|concat|lower|upper)$/;

/** The settings that have a syntax of their own. */
const phrases: Readonly<Record<string, string>> = {
  "session authorization": "session_authorization",
  "time zone": "timezone",
  "xml option": "xmloption",
  schema: "search_path",
  names: "client_encoding",
};

/** Returns the statements of a text. Does not look into functions. */
export function statementsOf(text: string, values: readonly unknown[] | undefined): Statement[] {
  if (usesRows.test(text) && !maySet.test(text)) return [{ changes: [], canRepeat: false }];
  return split(tokensOf(text, "postgres", values), 0, ";")
    .filter((tokens) => tokens.length > 0)
    .map(statementOf);
}

function statementOf(tokens: readonly Token[]): Statement {
  const verb = textOf(tokens[0]);
  if (verb === "set" || verb === "reset") return { changes: changesOfSet(tokens), canRepeat: true };
  if (control.test(verb)) return { changes: [], canRepeat: true };
  if (verb === "lock") return { changes: [], canRepeat: false, locksTable: true };
  if (verb === "do") return { changes: changesInBlock(tokens, 0), canRepeat: false };
  return statementWithCalls(tokens);
}

/** Finds the local changes that a function may make. The semicolon keeps a body from counting as one CREATE statement. */
export const changesInBody = (body: string): SettingChange[] => changesInBlock([{ quoted: `; ${body}` }], 0);

/** Finds the local changes that a `DO` block may make, also with the strings that it executes. */
function changesInBlock(tokens: readonly Token[], depth: number): SettingChange[] {
  const changes = tokens.flatMap((token, at) => {
    if (token === "set" && tokens[at + 1] === "local") return changesOfSet(split(tokens, at, ";")[0]!);
    if (typeof token === "string" || depth === 2 || !maySet.test(token.quoted)) return [];
    return changesInBlock(tokensOf(token.quoted, "postgres"), depth + 1);
  });
  return [...changes, ...statementWithCalls(tokens).changes].filter(({ isLocal }) => isLocal);
}

function changesOfSet([verb, ...tokens]: readonly Token[]): SettingChange[] {
  const isLocal = tokens[0] === "local" && tokens[1] !== ".";
  if (isLocal || (tokens[0] === "session" && tokens[1] !== "." && tokens[1] !== "authorization"))
    tokens.shift();
  let length = 1;
  while (tokens[length] === ".") length += 2;
  let name = tokens.slice(0, length).map(textOf).join("").toLowerCase();
  if (Object.hasOwn(phrases, `${name} ${tokens[1]}`)) name += ` ${tokens[length++]}`;
  if (Object.hasOwn(phrases, name)) name = phrases[name]!;
  if (["transaction", "constraints", "characteristics"].includes(name)) return [];
  if (tokens[length] === "=" || tokens[length] === "to") length++;
  const isDefault = verb === "reset" || tokens[length] === "default";
  const value = isDefault ? undefined : tokens.slice(length).map(textOf).join("");
  return [{ name: name === "all" ? undefined : name, value, isLocal }];
}

function statementWithCalls(tokens: readonly Token[]): Statement {
  const changes: SettingChange[] = [];
  // These only store the call.
  if (["create", "alter", "prepare"].includes(textOf(tokens[0]))) return { changes, canRepeat: false };
  let onlySets = tokens[0] === "select";
  for (let at = 0; at < tokens.length; at++) {
    if (textOf(tokens[at]) === "set_config" && tokens[at + 1] === "(") {
      const given = split(tokens, at + 2, ",");
      const [name, value, isLocal] = given.map(argumentOf);
      changes.push({
        name: typeof given[0]![0] === "object" ? name!.toLowerCase() : `(${name})`,
        value,
        isLocal: !/^\s*(?:f|false|n|no|off|0)\s*$/i.test(isLocal ?? "false"),
      });
    } else if (tokens[at] === "from" || (tokens[at] === "(" && !repeatable.test(textOf(tokens[at - 1]))))
      onlySets = false;
  }
  return { changes, canRepeat: onlySets && changes.length > 0 };
}

function argumentOf(tokens: readonly Token[]): string | undefined {
  const bare = tokens.filter((token, at) => token !== "::" && tokens[at - 1] !== "::");
  if (bare.length !== 1) return `(${bare.map(textOf).join(" ")})`;
  return bare[0] === "null" ? undefined : textOf(bare[0]);
}
