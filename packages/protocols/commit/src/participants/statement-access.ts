// Reads from a query's text how it uses rows. Doubt counts as a plain read, which only costs a round trip.
import { type Dialect, split, type Token, textOf, tokensOf } from "./sql-tokens.ts";

export interface Access {
  /** It may read rows that it neither locks nor writes. */
  readonly readsPlainly: boolean;
  /** It may lock or write rows. */
  readonly mayLock: boolean;
  /** It may write rows, apart from what its functions do. */
  readonly mayWrite: boolean;
}

const wordsOf = (text: string): ReadonlySet<unknown> => new Set(text.split(/\s+/));

const writing = wordsOf("insert update delete replace");
/** Other statements, such as CALL, may do anything. */
const readable = wordsOf("select with values ( set reset show savepoint release rollback lock notify use");
const beginsQuery = wordsOf("select with values table");
const afterTables = wordsOf("where group having window order limit returning set union intersect except for");
/** The words before a parenthesis that call no function of the user, and read no table. */
const builtIn = wordsOf(
  `select from join lateral on using where and or not in any all exists as values over filter by when then else union array row
  cast convert coalesce nullif ifnull if greatest least count sum min max avg abs ceil floor round mod random rand
  now clock_timestamp current_timestamp utc_timestamp unix_timestamp to_timestamp date date_add date_sub date_trunc extract
  concat concat_ws format length lower upper replace substr substring trim to_char md5 sha2 sha256 encode decode hex unhex
  gen_random_uuid uuid_generate_v4 uuidv4 uuidv7 uuid uuid_short uuid_to_bin bin_to_uuid nextval currval lastval last_insert_id
  unnest generate_series string_to_array array_agg string_agg json_agg jsonb_agg to_json to_jsonb json_array json_object json_table
  json_build_object json_each json_each_text json_array_elements json_array_elements_text json_to_recordset json_populate_recordset
  jsonb_build_object jsonb_each jsonb_each_text jsonb_array_elements jsonb_array_elements_text jsonb_to_recordset jsonb_populate_recordset
  set_config current_setting version database current_database current_schema connection_id pg_backend_pid txid_current
  row_count found_rows sleep pg_sleep pg_notify hashtext hashtextextended get_lock release_lock`,
);

/** One level of parentheses. */
interface Scope {
  /** In other scopes, FROM belongs to a function such as `extract`. */
  isQuery?: boolean;
  isInTables?: boolean;
  /** The entries of its FROM, and those of them that are tables. */
  sources: number;
  tables: number;
  locks?: "all" | "some";
  /** Its name in WITH, which within it still means a table. */
  name?: string | undefined;
}

/** Saves reading the long text of a simple write. */
const simpleWrite =
  /^\s*(?:INSERT|UPDATE|REPLACE|DELETE\s+FROM)\b(?![\s\S]*(?:\b(?:FROM|JOIN|USING|TABLE|SELECT)\b|;\s*\S))/i;

export function accessOf(text: string, dialect: Dialect): Access {
  if (simpleWrite.test(text)) return { readsPlainly: false, mayLock: true, mayWrite: true };
  const all = split(tokensOf(text, dialect), 0, ";")
    // In MariaDB, BEGIN can start a block of statements.
    .filter(
      ([verb]) => verb !== undefined && !(dialect === "postgres" && (verb === "begin" || verb === "start")),
    )
    .map(accessOfStatement);
  return {
    readsPlainly: all.some((one) => one.readsPlainly),
    mayLock: all.some((one) => one.mayLock),
    mayWrite: all.some((one) => one.mayWrite),
  };
}

function accessOfStatement(tokens: readonly Token[]): Access {
  if (!readable.has(tokens[0]) && !writing.has(tokens[0]))
    return { readsPlainly: true, mayLock: true, mayWrite: true };
  const scopes: Scope[] = [{ sources: 0, tables: 0 }];
  /** The names of WITH. Their own scopes show what they read. */
  const subqueries = new Set<string>();
  let [readsPlainly, locks, calls] = [false, false, false];
  let mayWrite = writing.has(tokens[0]);
  const close = ({ sources, tables, locks, name }: Scope): void => {
    if (name !== undefined) subqueries.add(name);
    readsPlainly ||= tables > 0 && locks !== "all" && !(locks === "some" && sources === 1);
  };
  /** Where the latest entry of a FROM begins. */
  let sourceAt = -1;
  const addSource = (at: number): void => {
    const [scope, first] = [scopes.at(-1)!, tokens[at]];
    sourceAt = at;
    scope.isInTables = true;
    scope.sources++;
    if (first === "(" || first === "lateral" || subqueries.has(textOf(first))) return;
    // `FOR UPDATE` does not lock what a function reads.
    if (tokens[at + 1] === "(") readsPlainly ||= !builtIn.has(first);
    else scope.tables++;
  };
  for (const [at, token] of tokens.entries()) {
    const [scope, before, next] = [scopes.at(-1)!, tokens[at - 1], tokens[at + 1]];
    if (token === "(") {
      calls ||= mayCallUser(tokens, at - 1);
      scopes.push({ sources: 0, tables: 0, name: before === "as" ? textOf(tokens[at - 2]) : undefined });
      if (at === sourceAt && !beginsQuery.has(next)) addSource(at + 1);
    } else if (token === ")") close(scopes.pop()!);
    else if (token === "union" || token === "intersect" || token === "except") {
      close(scope);
      scopes[scopes.length - 1] = { sources: 0, tables: 0 };
    } else if (isLockClause(tokens, at)) {
      locks = true;
      scope.locks = next === "of" ? "some" : "all";
    } else if (token === "select" || (writing.has(token) && next !== "(")) {
      scope.isQuery = true;
      mayWrite ||= token !== "select";
    } else if (afterTables.has(token)) scope.isInTables = false;
    else if (beginsSource(scope, token, before)) addSource(at + 1);
  }
  for (const scope of scopes) close(scope);
  locks ||= mayWrite;
  // Like a trigger, a function in a statement that writes or locks is part of that.
  return { readsPlainly: readsPlainly || (calls && !locks), mayLock: locks || calls, mayWrite };
}

/** Takes the position of the token before a parenthesis. */
export function mayCallUser(tokens: readonly Token[], at: number): boolean {
  const [name, before] = [textOf(tokens[at]), tokens[at - 1]];
  // An alias or a type follows these.
  if (before === "as" || before === "::") return false;
  if (before === "." && textOf(tokens[at - 2]) !== "pg_catalog") return true;
  return /^[^\s\p{P}\p{S}]|^_/u.test(name) && !builtIn.has(name) && !name.includes("_advisory_");
}

/** `FOR KEY SHARE` does not count, because it waits for no change of other columns. */
function isLockClause(tokens: readonly Token[], at: number): boolean {
  const [before, token] = [tokens[at - 1], tokens[at]];
  if (token === "update") return before === "for" || (before === "key" && tokens[at - 2] === "no");
  return token === "share" && (before === "for" || (before === "in" && tokens[at - 2] === "lock"));
}

function beginsSource({ isQuery, isInTables }: Scope, token: Token, before: Token | undefined): boolean {
  if (token === "from") return isQuery === true && before !== "delete" && before !== "distinct";
  if (token === ",") return isInTables === true;
  if (token === "table") return before !== "lock";
  return token === "join" || token === "straight_join" || (token === "using" && !isInTables);
}
