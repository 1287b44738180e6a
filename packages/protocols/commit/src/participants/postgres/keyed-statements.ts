// A statement that finds its row by a unique key waits for that row's lock. It needs to wait for no other prepared transaction.
import { split, type Token, textOf, tokensOf } from "../sql-tokens.ts";
import { mayCallUser } from "../statement-access.ts";
import type { Ask } from "./finish-prepared.ts";
import type { PostgresResult } from "./postgres-pool.ts";

/** A statement that writes or locks one table, and reads no other. */
export interface SimpleStatement {
  readonly verb: string;
  readonly table: string;
  /** The columns that its WHERE compares with one value each. */
  readonly fixed: readonly string[];
}

/** One of the tables with a name. */
interface Table {
  /** No trigger, rule, policy or partition can read other rows. */
  readonly isPlain: boolean;
  /** A deletion changes other tables, which may have triggers. */
  readonly cascades: boolean;
  /** A column's default calls a function of the user, which may read other rows. */
  readonly defaultsRead: boolean;
  /** The columns of its unique keys. */
  readonly keys: readonly (readonly string[])[];
  readonly level: string;
}

// Covers all schemas, because the search path can differ between transactions.
const named = "FROM pg_catalog.pg_class c WHERE relname = $1 AND relkind IN ('r', 'p', 'v', 'm', 'f')";
const plain = `relkind = 'r' AND NOT (relhasrules OR relrowsecurity OR relhassubclass)
  AND NOT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal)`;
// Returns text, because a pool can have its own parsers for all other types.
const tablesQuery = `SELECT DISTINCT json_build_object(
  'level', current_setting('default_transaction_isolation'),
  'isPlain', ${plain},
  'cascades', EXISTS (SELECT FROM pg_catalog.pg_constraint WHERE confrelid = c.oid AND confdeltype IN ('c', 'n', 'd')),
  'defaultsRead', EXISTS (SELECT FROM pg_catalog.pg_attrdef a
    JOIN pg_catalog.pg_depend d ON classid = 'pg_catalog.pg_attrdef'::regclass AND objid = a.oid
    JOIN pg_catalog.pg_proc p ON refclassid = 'pg_catalog.pg_proc'::regclass AND refobjid = p.oid
    WHERE adrelid = c.oid AND provolatile <> 'i' AND probin IS NULL),
  'keys', ARRAY(SELECT (SELECT json_agg(attname) FROM pg_catalog.pg_attribute WHERE attrelid = c.oid AND attnum = ANY (indkey))
    FROM pg_catalog.pg_index WHERE indrelid = c.oid AND indisunique AND indimmediate AND indisvalid
      AND indpred IS NULL AND indexprs IS NULL))::text AS facts ${named}`;
/** An old snapshot would hide a new trigger, and a second run would find nothing new in it. */
const objectionQuery = `SELECT 1 ${named}
  AND (NOT (${plain}) OR current_setting('transaction_isolation') ~ 'repeatable|serializable') LIMIT 1`;

const [freshMs, namesMax] = [1_000, 4_096];

/** At these levels, the first query takes the snapshot for all others. */
export const keepsSnapshot: RegExp = /repeatable|serializable/i;

/** Remembers the tables' keys for a moment, so that most statements need no extra round trip. */
export class TableKeys {
  readonly #known: Map<string, { readonly at: number; readonly tables: readonly Table[] }> = new Map();

  /** `isFirst`: the statement takes the transaction's snapshot, if the default level keeps one. */
  async cover(
    { verb, table, fixed }: SimpleStatement,
    isFirst: boolean,
    ask: Ask,
    now: number,
  ): Promise<boolean> {
    let known = this.#known.get(table);
    if (known === undefined || now >= known.at + freshMs) {
      const { rows } = await ask(tablesQuery, [table]);
      known = { at: now, tables: rows.map(({ facts }) => JSON.parse(facts)) };
      if (this.#known.size >= namesMax) this.#known.clear();
      this.#known.set(table, known);
    }
    const isFixed = (key: readonly string[]): boolean => key.every((column) => fixed.includes(column));
    const isCovered = ({ isPlain, cascades, defaultsRead, keys, level }: Table): boolean =>
      isPlain &&
      !(cascades && verb === "delete") &&
      !(isFirst && keepsSnapshot.test(level)) &&
      (verb === "insert" ? !defaultsRead : keys.some(isFixed));
    return known.tables.length > 0 && known.tables.every(isCovered);
  }
}

/**
 * Whether a statement has missed its row, and has had no effect. `TableKeys` may not know a new trigger yet, so this asks again.
 * The statement's lock on its table keeps the answer true.
 */
export async function mayRepeat(
  { verb, table }: SimpleStatement,
  { rowCount, rows }: PostgresResult,
  ask: Ask,
): Promise<boolean> {
  // With the option `rows` of `pg`, the count covers only the last batch.
  if (verb === "insert" || rowCount !== 0 || rows.length > 0) return false;
  return verb === "select" || (await ask(objectionQuery, [table])).rows.length === 0;
}

const beforeTable: Readonly<Record<string, string>> = {
  insert: "into",
  update: "update",
  delete: "from",
  select: "from",
};
const readsMore: readonly Token[] = ["select", "from", "join", "using", "table", "into"];
const beforeList: readonly Token[] = ["conflict", "set", "returning"];
const afterWhere: readonly Token[] = ["returning", "for", "order", "limit"];

/** Undefined in case of doubt. */
export function simpleStatementOf(text: string): SimpleStatement | undefined {
  const [tokens = [], ...others] = split(tokensOf(text, "postgres"), 0, ";");
  const verb = textOf(tokens[0]);
  const start = tokens.indexOf(beforeTable[verb]!);
  if (start < 0 || others.some((one) => one.length > 0)) return undefined;
  let name = start + 1;
  while (tokens[name + 1] === ".") name += 2;
  const mayReadMore = (token: Token, at: number): boolean =>
    token === "("
      ? at !== name + 1 && !beforeList.includes(tokens[at - 1]!) && mayCallUser(tokens, at - 1)
      : at > 0 && at !== start && readsMore.includes(token);
  if (tokens.some(mayReadMore)) return undefined;
  const table = textOf(tokens[name]);
  if (verb === "insert") return { verb, table, fixed: [] };
  const where = tokens.indexOf("where");
  if (where < 0 || tokens.slice(name, where).includes(verb === "select" ? "," : "default")) return undefined;
  const end = tokens.findIndex((token, at) => at > where && afterWhere.includes(token));
  // A parameter's token is `null`. A string and a quoted name have the same token.
  const isValue = (token: Token): boolean =>
    typeof token === "string" ? /^(?:\d|null$)/.test(token) : !text.includes(`"${token.quoted}"`);
  return { verb, table, fixed: fixedBy(tokens.slice(where + 1, end < 0 ? undefined : end), isValue) };
}

function fixedBy(condition: readonly Token[], isValue: (token: Token) => boolean): string[] {
  if (split(condition, 0, "or").length > 1 || condition.includes("case")) return [];
  return split(condition, 0, "and").flatMap((term) => {
    const inner = term.slice(1, -1);
    if (term[0] === "(" && split(term, 1, ";")[0]!.length === inner.length) return fixedBy(inner, isValue);
    let at = 0;
    while (term[at + 1] === ".") at += 2;
    const [column, sign, value, ...rest] = term.slice(at);
    const isWhole = rest.length === 0 || (rest.length === 2 && rest[0] === "::");
    return sign === "=" && value !== undefined && isValue(value) && isWhole ? [textOf(column)] : [];
  });
}

/** Such a statement asks to miss the rows of other transactions. */
export const skipsLocked = (text: string): boolean =>
  /\bSKIP\b/i.test(text) &&
  tokensOf(text, "postgres").some((token, at, all) => token === "skip" && all[at + 1] === "locked");
