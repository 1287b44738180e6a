import { bufferOf, type FileErrors, type Row, SqliteFile } from "./sqlite-file.ts";

type Value = number | Uint8Array | string;

interface Table {
  readonly name: string;
  /** The first column, which is the primary key. */
  readonly key: string;
  readonly insert: string;
}

const events = { INSERT: "new", UPDATE: "new", DELETE: "old" };
/** To copy a row costs about as much as to copy this many bytes. */
const rowBytes = 2_048;

/** Must come before the first table and the write-ahead log. See https://sqlite.org/pragma.html#pragma_auto_vacuum. */
export const shrinkable: string = "PRAGMA auto_vacuum = INCREMENTAL";
/** For a file that is deleted after a crash or an error. It needs no journal, and its pages are written only once. */
export const unjournaled: string = "PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF";

/**
 * Copies the rows of a file that is in use into a new file. Unlike SQLite's `VACUUM`, it works in short steps, and commands may be
 * applied between them. Temporary triggers note the rows that change in the meantime.
 */
export class FileRebuild {
  readonly #from: SqliteFile;
  readonly #open: () => Promise<SqliteFile>;
  readonly #tables: Table[] = [];
  #to: SqliteFile | undefined;
  readonly #scan: Iterator<void> = this.#copyTables();
  /** Whether only changed rows are left to copy. */
  isScanned = false;
  /** The work so far. */
  bytes = 0;

  constructor(from: SqliteFile, path: string, errors: FileErrors) {
    this.#from = from;
    this.#open = () => SqliteFile.open(path, errors, SqliteFile.diskOf(from));
  }

  /** Creates the new file, or opens it again after `seal`. */
  async open(): Promise<void> {
    if (this.#to?.isOpen) return;
    const isNew = this.#to === undefined;
    this.#to = await this.#open();
    this.#to.exec(`${unjournaled}; ${shrinkable}; BEGIN`);
    if (isNew) this.#createTables();
  }

  #createTables(): void {
    const from = this.#from;
    from.exec("CREATE TEMP TABLE changed (place INTEGER, key)");
    for (const { name, sql } of from.all("SELECT name, sql FROM sqlite_schema WHERE type = 'table'")) {
      this.#to!.exec(String(sql));
      const columns = from.all(`PRAGMA table_info(${name})`);
      const [place, key] = [this.#tables.length, String(columns[0]!.name)];
      // node:sqlite may bind an empty array as NULL.
      const insert = `INSERT OR REPLACE INTO ${name} VALUES (${columns.map(() => "coalesce(?, x'')")})`;
      this.#tables.push({ name: String(name), key, insert });
      for (const [event, row] of Object.entries(events))
        from.exec(
          `CREATE TEMP TRIGGER ${name}_${event} AFTER ${event} ON main.${name} BEGIN INSERT INTO changed VALUES (${place}, ${row}.${key}); END`,
        );
    }
  }

  *#copyTables(): Generator<void> {
    for (const table of this.#tables) {
      const { name, key } = table;
      const last = this.#from.get(`SELECT max(${key}) AS last FROM ${name}`)!.last as Value;
      // With the plus sign, SQLite compares each row. So the scan ends even if damage has changed their order.
      const sql = `SELECT * FROM ${name} WHERE ${key} > ? AND +${key} > ? AND ${key} <= ? ORDER BY ${key} LIMIT 1`;
      let row = this.#from.get(`SELECT * FROM ${name} ORDER BY ${key} LIMIT 1`);
      for (; row; row = this.#from.get(sql, row[key] as Value, row[key] as Value, last))
        yield this.#insert(table, row);
    }
  }

  #insert({ insert }: Table, row: Row): void {
    const values = Object.values(row) as Value[];
    this.#to!.run(insert, ...values);
    this.bytes += rowBytes + (bufferOf(values.at(-1))?.length ?? 0);
  }

  /** Copies the next row. Returns false if there was none. */
  copyRow(): boolean {
    this.isScanned = this.#scan.next().done === true;
    return !this.isScanned;
  }

  /** Copies one change of a row. Returns false if there was none. */
  copyChange(): boolean {
    const change = this.#from.get("SELECT rowid, place, key FROM changed ORDER BY rowid LIMIT 1");
    if (!change) return false;
    this.#from.run("DELETE FROM changed WHERE rowid = ?", change.rowid as number);
    const table = this.#tables[change.place as number]!;
    const where = `FROM ${table.name} WHERE ${table.key} = ?`;
    const row = this.#from.get(`SELECT * ${where}`, change.key as Value);
    if (row) this.#insert(table, row);
    else this.#to!.run(`DELETE ${where}`, change.key as Value);
    return true;
  }

  /** Writes and closes the new file. The caller syncs it. */
  seal(): void {
    this.#to!.exec("COMMIT; PRAGMA journal_mode = WAL");
    this.#to!.close();
  }

  /** Closes the new file, and stops noting changes. */
  end(): void {
    this.#to?.close();
    for (const { name } of this.#tables)
      for (const event of Object.keys(events))
        this.#from.exec(`DROP TRIGGER IF EXISTS temp.${name}_${event}`);
    this.#from.exec("DROP TABLE IF EXISTS temp.changed");
  }
}
