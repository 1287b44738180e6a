// Writes recorded changes. They include the effects of triggers and foreign keys, so neither runs again.
import { getOrCreate } from "../../../core/maps.ts";
import { type Connection, folded, quoted, type SqliteStatement } from "../connection.ts";
import { bind, type Cell, cellOf, cellValue } from "./cells.ts";
import { type SequenceChange, withSequences } from "./sequences.ts";
import { hasKey, rowOf, type Table, tableOf } from "./tables.ts";

/** Cells by the position of their columns. An update leaves out the columns that stay, except for the key in `before`. */
export type Cells = readonly (Cell | undefined)[];

/** An insertion has no `before`, and a deletion no `after`. Field names are part of the stored format, as in the next two types. */
export interface RowChange {
  readonly before?: Cells | undefined;
  readonly after?: Cells | undefined;
  /** The implicit rowid. VACUUM or a migration may have changed it, so it is only a preference. */
  readonly rowid?: bigint | undefined;
}

export interface TableChanges {
  readonly name: string;
  /** The statement that had created the table when the transaction ran. */
  readonly definition?: string | undefined;
  readonly columns: readonly string[];
  /** The positions of the primary key's columns. */
  readonly key: readonly number[];
  readonly rows: readonly RowChange[];
}

export interface Changes {
  readonly tables: readonly TableChanges[];
  readonly sequences: readonly SequenceChange[];
}

/** Like `Connection.inTransaction`, without foreign keys. SQLite ignores that setting inside a transaction. */
export function inReplayTransaction<Value>(connection: Connection, act: () => Value): Value {
  return withSetting(connection, "foreign_keys", false, () => connection.inTransaction("IMMEDIATE", act));
}

function withSetting<Value>(connection: Connection, name: string, isOn: boolean, act: () => Value): Value {
  if (Boolean(connection.value(`PRAGMA ${name}`)) === isOn) return act();
  connection.exec(`PRAGMA ${name} = ${isOn}`);
  try {
    return act();
  } finally {
    connection.exec(`PRAGMA ${name} = ${!isOn}`);
  }
}

/** Throws if a table or a row differs from the recorded one, or if a constraint fails. The caller must then roll back. */
export function replay(connection: Connection, { tables, sequences }: Changes): void {
  withSequences(connection, sequences, () => {
    for (const changes of tables) {
      const table = tableOf(connection, changes.name);
      if (table === undefined) throw new Error(`The table ${changes.name} was dropped or renamed.`);
      const isMigrated = table.definition !== changes.definition;
      using writer = new TableWriter(connection, table, changes);
      // The transaction has passed the table's checks, and one that reads the clock could fail now.
      withSetting(connection, "ignore_check_constraints", !isMigrated, () =>
        withoutTriggers(connection, table, isMigrated, () => writer.write()),
      );
    }
  });
}

/**
 * Other connections never see a missing trigger, because this runs inside a transaction. The participant's own triggers do no
 * harm, unless they were made for another definition.
 */
function withoutTriggers(connection: Connection, table: Table, isMigrated: boolean, act: () => void): void {
  const triggersOf = (home: string): string =>
    `SELECT '${home}' AS home, name, sql, rowid AS place FROM ${home}.sqlite_schema
     WHERE type = 'trigger' AND tbl_name = ? COLLATE NOCASE ${isMigrated ? "" : "AND name NOT GLOB 'coterie watch *'"}`;
  const triggers = connection.rows(
    `${triggersOf("main")} UNION ALL ${triggersOf("temp")} ORDER BY home, place`,
    table.name,
    table.name,
  );
  for (const [home, name] of triggers) connection.exec(`DROP TRIGGER ${home}.${quoted(name)}`);
  act();
  for (const [home, , sql] of triggers)
    connection.exec(
      sql.replace(/^CREATE TRIGGER /, home === "main" ? "CREATE TRIGGER main." : "CREATE TEMP TRIGGER "),
    );
}

const given = (cells: Cells): Cell[] => cells.filter((cell) => cell !== undefined);
const shapeOf = (cells: Cells): string => cells.map((cell) => (cell === undefined ? "-" : "+")).join("");

/** Finds columns by name and rows by key, so a migration that keeps both does no harm. */
class TableWriter implements Disposable {
  readonly #connection: Connection;
  readonly #table: Table;
  readonly #changes: TableChanges;
  readonly #statements: Map<string, SqliteStatement> = new Map();

  constructor(connection: Connection, table: Table, changes: TableChanges) {
    this.#connection = connection;
    this.#table = table;
    this.#changes = changes;
  }

  /** Removes old values before it adds new ones, so UNIQUE values cannot collide on the way. */
  write(): void {
    const { rows, columns } = this.#changes;
    for (const row of rows) if (!row.after) this.#delete(row);
    const moved = rows
      .filter((row) => row.before && row.after)
      .flatMap((row) => (this.#update(row) ? [] : [this.#takeOut(row)]));
    for (const row of moved) this.#insert(this.#table.columns, row);
    for (const row of rows) if (!row.before) this.#insert(columns, row);
  }

  #statement(shape: string, text: () => string): SqliteStatement {
    return getOrCreate(this.#statements, shape, () => this.#connection.prepare(text()));
  }

  [Symbol.dispose](): void {
    for (const statement of this.#statements.values()) statement[Symbol.dispose]?.();
  }

  #namesOf(cells: Cells): string[] {
    return this.#changes.columns.filter((_, i) => cells[i] !== undefined).map(quoted);
  }

  #isKeyed(before: Cells): boolean {
    const { key } = this.#changes;
    return key.length > 0 && key.every((i) => before[i] !== null);
  }

  /** The condition for the row with the values `before`. A row without a key is any with these values. */
  #where(before: Cells): string {
    const { sql, rowid = "_rowid_" } = this.#table;
    const { key, columns } = this.#changes;
    const names = this.#namesOf(before);
    const isSame = `(${names.map(cellOf)}) IS (${names.map(() => "?")})`;
    if (this.#isKeyed(before))
      return `${hasKey(
        this.#table,
        key.map((i) => columns[i]!),
      )} AND ${isSame}`;
    const select = `SELECT ${rowid} FROM ${sql} WHERE ${isSame}`;
    return `${rowid} = coalesce((${select} AND ${rowid} = ?), (${select} LIMIT 1))`;
  }

  #valuesOfWhere({ before, rowid }: RowChange): Cell[] {
    const cells = given(before!);
    if (!this.#isKeyed(before!)) return [...cells, rowid ?? null, ...cells];
    return [...this.#changes.key.flatMap((i) => bind(before![i] as Cell)), ...cells];
  }

  #delete(row: RowChange): void {
    const before = row.before!;
    const text = (): string => `DELETE FROM ${this.#table.sql} WHERE ${this.#where(before)}`;
    const { changes } = this.#statement(`delete ${this.#isKeyed(before)}`, text).run(
      ...this.#valuesOfWhere(row),
    );
    if (Number(changes) !== 1) throw this.#changed(before);
  }

  /** Returns false if the row is missing, or breaks a constraint for now. */
  #update(row: RowChange): boolean {
    const [before, after] = [row.before!, row.after!];
    const text = (): string =>
      `UPDATE OR IGNORE ${this.#table.sql} SET ${this.#namesOf(after).map((name) => `${name} = ${cellValue}`)} WHERE ${this.#where(before)}`;
    const statement = this.#statement(`update ${shapeOf(after)}`, text);
    const { changes } = statement.run(...given(after).flatMap(bind), ...this.#valuesOfWhere(row));
    if (changes > 1) throw this.#changed(before);
    return changes > 0;
  }

  /** Deletes the row of an update, and returns its insertion with the table's present columns. */
  #takeOut(row: RowChange): RowChange {
    const [before, after] = [row.before!, row.after!];
    const { sql, columns } = this.#table;
    const text = (): string =>
      `DELETE FROM ${sql} WHERE ${this.#where(before)} RETURNING ${rowOf(this.#table)}`;
    const found = this.#statement(`take ${shapeOf(before)}`, text).all(...this.#valuesOfWhere(row));
    if (found.length !== 1) throw this.#changed(before);
    const cells: Cell[] = found[0];
    const places = columns.map(folded);
    for (const [i, name] of this.#changes.columns.entries())
      if (after[i] !== undefined) cells[places.indexOf(folded(name))] = after[i];
    return { after: cells.slice(0, columns.length), rowid: cells[columns.length] as bigint | undefined };
  }

  #insert(columns: readonly string[], { after, rowid }: RowChange): void {
    const { sql, rowid: alias } = this.#table;
    const text = (): string => {
      const ifFree = `iif(EXISTS (SELECT 1 FROM ${sql} WHERE ${alias} = ?), NULL, ?)`;
      const [names, values] = [columns.map(quoted), columns.map(() => cellValue)];
      return `INSERT OR ABORT INTO ${sql} (${alias ? [...names, alias] : names}) VALUES (${alias ? [...values, ifFree] : values})`;
    };
    const ids = alias ? [rowid ?? null, rowid ?? null] : [];
    this.#statement(columns === this.#table.columns ? "move" : "insert", text).run(
      ...given(after!).flatMap(bind),
      ...ids,
    );
  }

  #changed(before: Cells): Error {
    const quote = this.#statement("quote", () => `SELECT substr(quote(${cellValue}), 1, 100)`);
    const cells = given(before).map((cell) => quote.all(...bind(cell))[0][0]);
    const values = this.#namesOf(before).map((name, i) => `${name} = ${cells[i]}`);
    return new Error(
      `The table ${this.#table.name} no longer has exactly one row with ${values.join(", ")}.`,
    );
  }
}
