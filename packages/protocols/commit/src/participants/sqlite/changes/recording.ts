import { errorText } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import { getOrCreate } from "../../../core/maps.ts";
import { type Connection, folded, quoted, type SqliteDatabase } from "../connection.ts";
import { tokensOf } from "../tokens.ts";
import type { Cell } from "./cells.ts";
import { readChangeset } from "./changeset.ts";
import { footprintsOf } from "./footprint.ts";
import { type Changes, replay } from "./replay.ts";
import type { SchemaWatch } from "./schema-watch.ts";
import { readSequences, type Sequences, sequenceChanges } from "./sequences.ts";
import { tableOf } from "./tables.ts";
import { TouchedRows } from "./touched-rows.ts";

type Session = ReturnType<SqliteDatabase["createSession"]>;

/** The `code` of a refused vote's cause, as `node:sqlite` names it. */
export type SqliteCode =
  /**
   * SQLite refuses the transaction, for example because it breaks a foreign key.
   * - May have happened: no
   * - What to do: Correct the statements.
   */
  "ERR_SQLITE_ERROR";

/** To learn whether so many changed rows are in the main database would cost more than a sync. */
const manyRows = 100;
const headers = ["schema_version", "user_version", "application_id"] as const;

function unsupported(what: string): OptionError {
  return new OptionError(
    `A prepared SQLite transaction cannot ${what}. Do that in a transaction with one local participant and no key.`,
  );
}

/** The function `replace()` resolves no conflict. */
function hasReplace(sql: string): boolean {
  return /replace\b(?!\s*\()/i.test(sql);
}

/** Such a trigger may run before the watch's own, and skip them. SQLite runs stored triggers after all temporary ones. */
function stopsWatch(sql: string): boolean {
  return /^create (temp|temporary|trigger (if not exists )?\W?temp)\b(?:(?! on ).)* after .* raise \( ignore /is.test(
    tokensOf(sql)
      .map((token) => token.replaceAll(" ", "_"))
      .join(" "),
  );
}

/** Notes what the open transaction touches, and turns that into the changes of its vote. */
export class Recording implements Disposable {
  /** The tables that the queries may have read or written. Known after `readResult`. */
  usedTables: readonly string[] = [];
  readonly #connection: Connection;
  readonly #watch: SchemaWatch;
  readonly #session: Session;
  readonly #outerSessions: readonly Session[];
  /** The rows of the main database that triggers have reported, by table. */
  readonly #addresses: Map<string, Cell[][]> = new Map();
  readonly #texts: Set<string> = new Set();
  readonly #header: readonly number[];
  readonly #sequences: Sequences | undefined;
  readonly #outerState: string;
  readonly #earlierRows: number;
  /** SQLite's count of changed rows after the last query. */
  #changedRows: number;
  #writesOutside = false;
  #touched: readonly TouchedRows[] = [];
  #finalSequences: Sequences | undefined;

  /** Must be called at the start of the transaction. */
  constructor(connection: Connection, watch: SchemaWatch) {
    this.#connection = connection;
    this.#watch = watch;
    this.#header = this.#headerOf("main");
    this.#sequences = readSequences(connection);
    this.#outerState = this.#outerStateOf(watch.homes);
    this.#changedRows = this.#earlierRows = connection.value("SELECT total_changes()");
    this.#session = connection.database.createSession();
    this.#outerSessions = watch.outerTables.map(([db, table]) =>
      connection.database.createSession({ db, table }),
    );
    watch.listen((home, table, ...address) => {
      if (home === "main") getOrCreate(this.#addresses, table, () => []).push(address);
      else this.#writesOutside = true;
    });
  }

  /** Returns how many rows the query has changed itself. */
  sawQuery(text: string): number {
    const before = this.#changedRows;
    const [[latest, total]] = this.#connection.rows("SELECT changes(), total_changes()") as [
      [number, number],
    ];
    this.#changedRows = total;
    this.#texts.add(text);
    // `changes()` refers to the last statement that changed rows, which may be an earlier statement.
    return total === before ? 0 : latest;
  }

  /** False if the transaction has not changed the main database. */
  mayWriteMain(): boolean {
    return (
      this.#changedRows - this.#earlierRows >= manyRows ||
      this.#changedHeader() !== undefined ||
      this.#session.changeset().length > 0 ||
      // With an integer key, the session has shown that the reported rows compare equal.
      [...this.#addresses.keys()].some(
        (name) => tableOf(this.#connection, name)?.storedBy !== "integer key",
      ) ||
      sequenceChanges(this.#sequences, readSequences(this.#connection), []).length > 0
    );
  }

  /** Reads what the transaction has written, before its rollback. Returns false if it has only read. Throws if a vote cannot hold it. */
  readResult(): boolean {
    this.#checkSupported();
    const footprints = footprintsOf(this.#connection, [...this.#texts]);
    if (footprints.some(({ texts }) => texts.some(stopsWatch)))
      throw unsupported("run a temporary AFTER trigger with RAISE(IGNORE)");
    this.usedTables = footprints.flatMap(({ tables }) => tables);
    const touched = new Map<string, TouchedRows>();
    const rowsOf = (name: string): TouchedRows => getOrCreate(touched, name, () => this.#rowsOf(name));
    for (const { name, key, rows } of readChangeset(this.#connection, this.#session.changeset()))
      for (const { before, after } of rows)
        rowsOf(name).addKey(key.map((i) => (before ?? after)![i] as Cell));
    for (const [name, addresses] of this.#addresses)
      for (const address of addresses) rowsOf(name).addAddress(address);
    this.#touched = [...touched.values()];
    const replaced = footprints
      .flatMap(({ tables, texts }) => (texts.some(hasReplace) ? tables : []))
      .map(folded);
    for (const rows of this.#touched)
      rows.readResult(replaced.includes(folded(rows.table.name)) || hasReplace(rows.table.definition));
    this.#finalSequences = readSequences(this.#connection);
    return touched.size > 0 || sequenceChanges(this.#sequences, this.#finalSequences, []).length > 0;
  }

  /** Returns the changes, or undefined if they cancel out. Must be called in a replay's transaction, on the same data. */
  rehearse(): Changes | undefined {
    const connection = this.#connection;
    const tables = this.#touched.map((rows) => rows.changes()).filter(({ rows }) => rows.length > 0);
    const names = tables.map(({ name }) => name);
    const sequences = sequenceChanges(this.#sequences, this.#finalSequences, names);
    if (tables.length + sequences.length === 0) return undefined;
    connection.exec("SAVEPOINT rehearsal");
    try {
      replay(connection, { tables, sequences });
      const wrong = this.#touched.find((rows) => !rows.hasResult());
      if (wrong) throw new Error(`The rows of ${wrong.table.name} would differ.`);
    } catch (error) {
      const isVirtual = this.#touched.some(({ table }) => table.isShadow);
      const advice = isVirtual
        ? " To change a virtual table, such as a full-text index, open the database with defensive: false."
        : "";
      throw new Error(
        `SQLite cannot prepare these changes, because it cannot apply them again.${advice} ${errorText(error)}`,
        { cause: error },
      );
    }
    connection.exec("ROLLBACK TO rehearsal");
    return { tables, sequences };
  }

  #rowsOf(name: string): TouchedRows {
    if (name === "sqlite_stat1") throw unsupported("run ANALYZE");
    const table = tableOf(this.#connection, name)!;
    if (table.storedBy === "rowid" && !table.rowid)
      throw unsupported(`change ${name}, whose columns hide its rowid`);
    // A virtual table can have no guards, so only one that is written through other tables is safe from other connections.
    const owner = name.slice(0, name.lastIndexOf("_"));
    const triggers =
      "SELECT 1 FROM main.sqlite_schema WHERE type = 'trigger' AND instr(lower(sql), lower(?))";
    if (table.isShadow && this.#connection.rows(triggers, owner).length === 0)
      throw unsupported(`change the virtual table ${owner}, unless triggers keep it up to date`);
    return new TouchedRows(this.#connection, table);
  }

  #checkSupported(): void {
    const header = this.#changedHeader();
    if (header)
      throw unsupported(
        header === "schema_version" ? "create, alter or drop tables" : `set PRAGMA ${header}`,
      );
    const isOuterWritten =
      this.#writesOutside || this.#outerSessions.some((session) => session.changeset().length > 0);
    if (
      isOuterWritten ||
      this.#outerStateOf(this.#watch.homesNow()) !== this.#outerState ||
      !this.#watch.isUnchanged("temp")
    )
      throw unsupported("change attached databases, or temporary tables that outlast it");
    // The same error as that of SQLite's own COMMIT.
    if (this.#breaksForeignKeys())
      throw Object.assign(new Error("FOREIGN KEY constraint failed"), {
        code: "ERR_SQLITE_ERROR" satisfies SqliteCode,
        errcode: 787,
      });
  }

  /** SQLite checks deferred foreign keys on commit and after applying a changeset, so this applies an empty changeset. */
  #breaksForeignKeys(): boolean {
    let isBroken = false;
    const omit = (): number => {
      isBroken = true;
      return 0;
    };
    this.#connection.database.applyChangeset(new Uint8Array(0), { onConflict: omit });
    return isBroken;
  }

  #headerOf(home: string): number[] {
    return headers.map((name) => this.#connection.value(`PRAGMA ${quoted(home)}.${name}`));
  }

  #changedHeader(): string | undefined {
    const now = this.#headerOf("main");
    return headers.find((_, i) => now[i] !== this.#header[i]);
  }

  /** What no trigger reports about the attached databases. */
  #outerStateOf(homes: readonly string[]): string {
    const stateOf = (home: string): string =>
      [home, ...this.#headerOf(home), ...(readSequences(this.#connection, home) ?? [])].flat(2).join();
    return homes.slice(2).map(stateOf).join();
  }

  [Symbol.dispose](): void {
    this.#watch.listen(undefined);
    for (const session of [this.#session, ...this.#outerSessions]) {
      // `close` fails if the program has closed the database, because this also closes the database's sessions.
      try {
        session.close();
      } catch {}
    }
  }
}
