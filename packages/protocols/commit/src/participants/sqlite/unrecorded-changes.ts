import { quoted } from "./require-primary-keys.ts";
import type { SqliteDatabase } from "./sqlite-database.ts";

/** Has a row for each new implicit rowid, and one with a null `id` for each changed row that had NULL in its key. */
const notes = '"coterie notes"';
const rowidInQuery = /\b(?:rowid|_rowid_|last_insert_rowid)\b/i;
const rowidInTrigger = /\b(?:new|old)\W+(rowid|_rowid_|oid)\b/gi;
const anyRowid = /(?:[\w"`[\]]+\.)?["`[]?\b(?:rowid|_rowid_|oid)\b["`\]]?/.source;
/** A condition such as `WHERE rowid = NEW.rowid` only finds the row, and stores no rowid. */
const rowidComparison = new RegExp(
  String.raw`\b(?:WHERE|WHEN|AND|OR|ON)[\s(]+${anyRowid}\s*(?:==?|!=|<>|IS(?:\s+NOT)?|IN\s*\()\s*${anyRowid}`,
  "gi",
);
/** SQLite also accepts a table's name in single quotes. */
const prose = /('sqlite_sequence'|"[^"]*")|'[^']*'|--.*|\/\*[\s\S]*?\*\//gi;
const codeOf = (sql: string): string => sql.replace(prose, (_, name) => name ?? " ");
/** A trigger's statements that name a rowid outside such conditions, and so may store the one that they find. */
const storingCodeOf = (sql: string): string =>
  codeOf(sql)
    .split(";")
    .filter((statement) => new RegExp(anyRowid, "i").test(statement.replace(rowidComparison, "")))
    .join(";");
const sequenceWrite = /\b(?:UPDATE(?:\s+OR\s+\w+)?|INTO|DELETE\s+FROM)\W+(?:main\W+)?sqlite_sequence\b/i;

interface RowidTable {
  readonly name: string;
  readonly keys: readonly string[];
  /** A trigger or a full-text index may store its rowids. */
  readonly isReferenced: boolean;
}

/** Finds the effects of the open transaction that its changeset lacks. */
export class UnrecordedChanges {
  readonly #database: SqliteDatabase;
  #rowidTables: Map<string, RowidTable> = new Map();
  #namesRowids = false;
  #writesSequence = false;

  constructor(database: SqliteDatabase) {
    this.#database = database;
  }

  // biome-ignore lint/suspicious/noExplicitAny: as in Node's own types.
  #rows(text: string, ...values: readonly unknown[]): any[] {
    return this.#database.prepare(text).all(...values);
  }

  /** Called before each transaction. */
  reset(): void {
    this.#database.exec(`CREATE TEMP TABLE IF NOT EXISTS ${notes} (name, id); DELETE FROM ${notes}`);
    this.#namesRowids = this.#writesSequence = false;
  }

  /** Called after each change of the schema. Only a table whose key is not its rowid can have NULL there, or implicit rowids. */
  watchTables(): void {
    // This query comes first because it reloads the schema. SQLite cannot drop a trigger whose table it does not know.
    const tables = this.#rows(
      `SELECT t.name FROM pragma_table_list AS t, pragma_index_list(t.name, 'main') AS i
       WHERE t.schema = 'main' AND t.type = 'table' AND NOT t.wr AND i.origin = 'pk' AND t.name <> 'coterie_promises'`,
    );
    const triggers =
      "SELECT name FROM temp.sqlite_schema WHERE type = 'trigger' AND name LIKE 'coterie notes %'";
    for (const { name } of this.#rows(triggers))
      this.#database.exec(`DROP TRIGGER IF EXISTS temp.${quoted(name)}`);
    this.#rowidTables = new Map(tables.map(({ name }) => [name, this.#watch(name)]));
  }

  #watch(name: string): RowidTable {
    const columns = this.#rows("SELECT lower(name) AS name, pk FROM pragma_table_info(?, 'main')", name);
    const keys = columns.filter(({ pk }) => pk > 0).map((column) => quoted(column.name));
    const note = (id: string, conditions: readonly string[]): string =>
      `INSERT INTO ${notes} SELECT '${name.replaceAll("'", "''")}', ${id} WHERE ${conditions.join(" OR ")};`;
    const hadNull = note(
      "NULL",
      keys.map((key) => `OLD.${key} IS NULL`),
    );
    const moved = note(
      "NEW._rowid_",
      [...keys, "_rowid_"].map((key) => `OLD.${key} IS NOT NEW.${key} COLLATE BINARY`),
    );
    const bodies = { INSERT: note("NEW._rowid_", ["1"]), UPDATE: hadNull + moved, DELETE: hadNull };
    for (const [event, body] of Object.entries(bodies))
      this.#database.exec(
        `CREATE TEMP TRIGGER ${quoted(`coterie notes ${event} ${name}`)} AFTER ${event} ON main.${quoted(name)} BEGIN ${body} END`,
      );
    const isImplicit = (id: string): boolean => !columns.some((column) => column.name === id.toLowerCase());
    const isReferenced = this.#rows(
      `SELECT type, sql FROM (SELECT * FROM main.sqlite_schema UNION ALL SELECT * FROM temp.sqlite_schema)
       WHERE sql LIKE 'CREATE VIRTUAL%' OR (type = 'trigger' AND tbl_name = ? COLLATE NOCASE AND name NOT LIKE 'coterie %')`,
      name,
    ).some(({ type, sql }) =>
      type === "trigger"
        ? [...storingCodeOf(sql).matchAll(rowidInTrigger)].some(([, id]) => isImplicit(id!))
        : optionOf(sql, "content") === name.toLowerCase() &&
          isImplicit(optionOf(sql, "content_rowid") ?? "rowid"),
    );
    return { name, keys, isReferenced };
  }

  sawQuery(text: string, hasChangedRows: boolean): void {
    this.#namesRowids ||= rowidInQuery.test(text);
    this.#writesSequence ||= hasChangedRows && sequenceWrite.test(codeOf(text));
  }

  /**
   * Calls `refuse` for a loss that makes the data wrong, and `warn` for one that the program may not mind. The returned function
   * checks the rowids, and must be called while the changeset is applied.
   */
  check(refuse: (loss: string) => void, warn: (loss: string) => void): () => void {
    if (this.#writesSequence)
      refuse("changes to sqlite_sequence. Make them in a separate, local transaction without a key");
    if (
      this.#rows("SELECT 1 FROM temp.sqlite_schema WHERE type = 'table' AND name <> 'coterie notes'").length >
      0
    )
      warn("changes to temporary tables. Use ordinary tables for rows that must outlast the transaction");
    const checks = this.#rows(
      `SELECT name, json_group_array(id) AS ids, max(id IS NULL) AS hadNull FROM ${notes} GROUP BY name`,
    ).flatMap(({ name, ids, hadNull }) => {
      if (hadNull)
        refuse(`changes to rows of ${name} with NULL in their primary key. Give these rows a whole key`);
      const table = this.#rowidTables.get(name)!;
      if (!table.isReferenced && !this.#namesRowids) return [];
      const expected = this.#keysAt(table, ids);
      const report = table.isReferenced ? refuse : warn;
      return (): void => {
        if (this.#keysAt(table, ids) !== expected)
          report(`the implicit rowids of ${name}. Give the table an INTEGER PRIMARY KEY`);
      };
    });
    return () => {
      for (const check of checks) check();
    };
  }

  #keysAt({ name, keys }: RowidTable, ids: string): string {
    const columns = ["_rowid_", ...keys].map((key) => `quote(${key})`);
    const where = "_rowid_ IN (SELECT value FROM json_each(?))";
    const rows = this.#rows(
      `SELECT ${columns} FROM main.${quoted(name)} WHERE ${where} ORDER BY _rowid_`,
      ids,
    );
    return JSON.stringify(rows.map(Object.values));
  }
}

/** Reads an option of a virtual table, in lower case. */
function optionOf(sql: string, option: string): string | undefined {
  const value = new RegExp(`\\b${option}\\s*=([^,)]*)`, "i").exec(sql)?.[1];
  return value
    ?.trim()
    .replace(/^['"`[](.*).$/, "$1")
    .toLowerCase();
}
