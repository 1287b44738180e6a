import { OptionError } from "@coterie/options";
import { type Connection, freeing, quoted } from "../connection.ts";
import { areSame, bind, type Cell, idOf, isSame } from "./cells.ts";
import type { RowChange, TableChanges } from "./replay.ts";
import { hasKey, rowOf, type Table } from "./tables.ts";

/** Rows by their rowid, or by the id of their key. A row has its implicit rowid after its columns. */
type Rows = ReadonlyMap<Cell, readonly Cell[]>;

/** The rows of one table that a transaction may have changed. Reading them before and after its rollback gives its changes. */
export class TouchedRows {
  readonly table: Table;
  readonly #connection: Connection;
  readonly #rowids: Set<Cell> = new Set();
  readonly #keys: Map<string, readonly Cell[]> = new Map();
  #after: Rows = new Map();
  /** How many rows that REPLACE could remove unnoticed were not touched. Undefined if there can be none. */
  #untouched: number | undefined;

  constructor(connection: Connection, table: Table) {
    this.#connection = connection;
    this.table = table;
  }

  addKey(key: readonly Cell[]): void {
    if (this.table.storedBy === "integer key") this.#rowids.add(key[0]!);
    else if (isWhole(key)) this.#keys.set(idOf(key), key);
  }

  addAddress(address: readonly Cell[]): void {
    if (this.table.rowid) this.#rowids.add(address[0]!);
    else this.addKey(address);
  }

  /** Must be called in the transaction. */
  readResult(mayReplace: boolean): void {
    this.#after = this.#read();
    // REPLACE may have given a row a new rowid and the same values, which the session takes for no change.
    if (this.table.rowid) for (const row of this.#after.values()) this.addKey(this.#keyOf(row));
    if (mayReplace) this.#untouched = this.#countUntouched(this.#after);
  }

  /** Must be called after the rollback. Throws `OptionError` if a removed row is unknown. */
  changes(): TableChanges {
    const { name, definition, columns, key } = this.table;
    const before = this.#read();
    if (this.#untouched !== undefined && this.#untouched !== this.#countUntouched(before))
      throw new OptionError(
        `REPLACE has removed a row of ${name} that has no valid primary key, which SQLite does not report. Use ON CONFLICT DO UPDATE, or give each row a key.`,
      );
    const rows: RowChange[] = [];
    for (const [id, row] of before) rows.push(...this.#changesOf(row, this.#after.get(id)));
    for (const [id, row] of this.#after) if (!before.has(id)) rows.push(this.#whole("after", row));
    return { name, definition, columns, key, rows };
  }

  /** Whether the rows are now as the transaction has left them. */
  hasResult(): boolean {
    const now = this.#read();
    return (
      now.size === this.#after.size && [...now].every(([id, row]) => areSame(row, this.#after.get(id) ?? []))
    );
  }

  #changesOf(before: readonly Cell[], after: readonly Cell[] | undefined): RowChange[] {
    if (after === undefined) return [this.#whole("before", before)];
    if (areSame(before, after)) return [];
    const key = this.#keyOf(before);
    if (!isWhole(key) || !areSame(key, this.#keyOf(after)))
      return [this.#whole("before", before), this.#whole("after", after)];
    const isChanged = this.table.columns.map((_, i) => !isSame(before[i], after[i]));
    return [
      {
        before: isChanged.map((is, i) => (is || this.table.key.includes(i) ? before[i] : undefined)),
        after: isChanged.map((is, i) => (is ? after[i] : undefined)),
      },
    ];
  }

  #whole(side: "before" | "after", row: readonly Cell[]): RowChange {
    const { length } = this.table.columns;
    return { [side]: row.slice(0, length), rowid: row[length] as bigint | undefined };
  }

  #keyOf(row: readonly Cell[]): Cell[] {
    return this.table.key.map((i) => row[i]!);
  }

  #read(): Rows {
    const { table } = this;
    const rows = new Map<Cell, readonly Cell[]>();
    const found = new Set<string>();
    const add = (row: Cell[]): void => {
      const key = table.storedBy === "integer key" ? undefined : idOf(this.#keyOf(row));
      if (key !== undefined) found.add(key);
      rows.set(table.rowid ? row.at(-1)! : (key ?? row[table.key[0]!]!), row);
    };
    const select = `SELECT ${rowOf(table)} FROM ${table.sql} WHERE`;
    const keyColumns = table.key.map((i) => table.columns[i]!);
    if (this.#rowids.size > 0) {
      const byRowid = `${select} ${table.rowid ?? quoted(keyColumns[0]!)} IN (SELECT value FROM json_each(?))`;
      this.#connection.rowsOnce(byRowid, true, `[${[...this.#rowids]}]`).forEach(add);
    }
    const left = [...this.#keys].filter(([id]) => !found.has(id));
    if (left.length === 0) return rows;
    const byKey = this.#connection.prepare(`${select} ${hasKey(table, keyColumns)}`);
    using _ = freeing(byKey);
    for (const [, key] of left) byKey.all(...key.flatMap(bind)).forEach(add);
    return rows;
  }

  /**
   * Only the session reports a row that REPLACE removes for another UNIQUE value. It omits a row without a key, and changes a key
   * that is invalid UTF-16.
   */
  #countUntouched(touched: Rows): number | undefined {
    const { name, sql, rowid, key, columns } = this.table;
    const others = `SELECT count(*) FROM pragma_index_list(?, 'main') WHERE "unique" AND origin <> 'pk'`;
    if (this.#connection.value(others, name) === 0) return undefined;
    const count = (where: string): number =>
      this.#connection.rowsOnce(`SELECT count(*) FROM ${sql} ${where}`, false)[0]![0];
    if (key.length === 0 || this.#connection.value("PRAGMA encoding") !== "UTF-8")
      return count("") - touched.size;
    if (!rowid) return undefined;
    const keyless = count(`WHERE ${key.map((i) => `${quoted(columns[i]!)} IS NULL`).join(" OR ")}`);
    return keyless - [...touched.values()].filter((row) => !isWhole(this.#keyOf(row))).length;
  }
}

function isWhole(key: readonly Cell[]): boolean {
  return key.length > 0 && !key.includes(null);
}
