// SQLite's sessions miss rows without a primary key, and implicit rowids. Temporary triggers report those.
import { type Connection, literal, quoted, type SqliteDatabase } from "../connection.ts";
import { type Cell, cellOf } from "./cells.ts";
import { tableOf } from "./tables.ts";

/** `address` is the row's implicit rowid, or else its key. It is empty outside the main database. */
export type RowListener = (home: string, table: string, ...address: Cell[]) => void;

/** A connection has one SQL function, however many participants have used it. */
const listeners: WeakMap<SqliteDatabase, RowListener | undefined> = new WeakMap();
const isWatcher = "type = 'trigger' AND name GLOB 'coterie watch *'";

/** Keeps those triggers, and what else depends on the whole schema, up to date. */
export class SchemaWatch {
  /** The names of all databases of the connection. */
  homes: readonly string[] = [];
  /** The tables outside the main database that cannot have triggers. */
  outerTables: readonly (readonly [home: string, name: string])[] = [];
  readonly #connection: Connection;
  #versions = "";
  #definitions: ReadonlyMap<string, string> | undefined;

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  listen(listener: RowListener | undefined): void {
    listeners.set(this.#connection.database, listener);
  }

  /** Each prepared transaction adds and drops triggers, so a new version does not mean a new schema. */
  isCurrent(): boolean {
    const homes = this.homesNow();
    const versions = this.#versionsOf(homes);
    // DETACH disconnects the triggers until the schema is reloaded, and a database may since have been attached with the same name.
    if (homes.length > 2) this.#connection.exec("PRAGMA writable_schema = RESET");
    else if (versions === this.#versions) return true;
    if (homes.length !== this.#definitions?.size || !homes.every((home) => this.isUnchanged(home)))
      return false;
    this.#versions = versions;
    return true;
  }

  isUnchanged(home: string): boolean {
    return this.#definitionsOf(home) === this.#definitions?.get(home);
  }

  homesNow(): string[] {
    const attached = this.#connection.rows("PRAGMA database_list").filter(([place]) => place > 1);
    return ["main", "temp", ...attached.map(([, name]) => name)];
  }

  #versionsOf(homes: readonly string[]): string {
    return homes
      .map((home) => `${home} ${this.#connection.value(`PRAGMA ${quoted(home)}.schema_version`)}`)
      .join();
  }

  #definitionsOf(home: string): string {
    return this.#connection.value(
      `SELECT json_group_array(sql) FROM (SELECT sql FROM ${quoted(home)}.sqlite_schema ORDER BY type, name)`,
    );
  }

  /** Must be called outside a transaction. */
  update(): void {
    const connection = this.#connection;
    const { database } = connection;
    this.#versions = "";
    this.#definitions = undefined;
    database.function("coterie_touched", { varargs: true, useBigIntArguments: true }, reporterOf(database));
    connection.inTransaction("DEFERRED", () => {
      this.homes = this.homesNow();
      // Reading a schema reloads it, and keeps it unchanged until the transaction ends.
      for (const home of this.homes) this.#definitionsOf(home);
      this.#dropTriggers();
      this.#createTriggers();
      const definitions = new Map(this.homes.map((home) => [home, this.#definitionsOf(home)]));
      connection.exec("COMMIT");
      this.#definitions = definitions;
    });
  }

  #createTriggers(): void {
    const tables = this.#connection.rows(
      `SELECT schema, name, type FROM pragma_table_list WHERE type IN ('table', 'shadow') AND name NOT GLOB 'sqlite_*'
       AND name NOT IN ('coterie_promises', 'coterie_commits')`,
    );
    const isOuter = ([home, , type]: unknown[]): boolean => home !== "main" && type === "shadow";
    this.outerTables = tables.filter(isOuter).map(([home, name]) => [home, name]);
    for (const [index, [home, name, type]] of tables.entries()) {
      const address = type === "shadow" ? undefined : home === "main" ? this.#addressOf(name) : () => [];
      if (address === undefined) continue;
      const report = (row: string): string =>
        `coterie_touched(${[literal(home), literal(name), ...address(row)]})`;
      const rows = { INSERT: ["NEW"], UPDATE: ["OLD", "NEW"], DELETE: ["OLD"] };
      for (const [event, names] of Object.entries(rows))
        this.#connection.exec(
          `CREATE TEMP TRIGGER "coterie watch ${index} ${event}" AFTER ${event} ON ${quoted(home)}.${quoted(name)}
           BEGIN SELECT ${names.map(report)}; END`,
        );
    }
  }

  /** Undefined if the session reports all rows of the table. */
  #addressOf(name: string): ((row: string) => string[]) | undefined {
    const { storedBy, columns, key, rowid } = tableOf(this.#connection, name)!;
    // The session takes -0.0 for 0.0. Only a column without affinity stores them differently.
    const untyped =
      "SELECT 1 FROM pragma_table_info(?, 'main') WHERE type IN ('', 'ANY') OR type LIKE '%BLOB%'";
    if (storedBy === "integer key" && this.#connection.rows(untyped, name).length === 0) return undefined;
    if (storedBy !== "rowid") return (row) => key.map((i) => cellOf(`${row}.${quoted(columns[i]!)}`));
    return (row) => (rowid ? [`${row}.${rowid}`] : []);
  }

  #dropTriggers(): void {
    const connection = this.#connection;
    const names = (): string[] =>
      connection.rows(`SELECT name FROM temp.sqlite_schema WHERE ${isWatcher}`).flat();
    for (const name of names()) connection.exec(`DROP TRIGGER IF EXISTS temp.${quoted(name)}`);
    if (names().length === 0) return;
    // Another connection has dropped or renamed a table. No statement finds its triggers, but they would fail each ALTER TABLE.
    connection.exec("PRAGMA writable_schema = ON");
    const isDefensive = !connection.value("PRAGMA writable_schema");
    try {
      if (isDefensive) connection.database.enableDefensive(false);
      connection.exec(`PRAGMA writable_schema = ON; DELETE FROM temp.sqlite_schema WHERE ${isWatcher}`);
    } finally {
      connection.exec("PRAGMA writable_schema = OFF");
      if (isDefensive) connection.database.enableDefensive(true);
    }
  }
}

function reporterOf(database: SqliteDatabase): (...values: Parameters<RowListener>) => null {
  // The database keeps its functions alive, so a strong reference would keep it open forever.
  const reference = new WeakRef(database);
  return (...values) => {
    listeners.get(reference.deref()!)?.(...values);
    return null;
  };
}
