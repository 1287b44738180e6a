import { type Connection, folded, quoted } from "../connection.ts";
import { cellOf, cellValue } from "./cells.ts";

/** A table of the main database. */
export interface Table {
  readonly name: string;
  /** The table's name in SQL. */
  readonly sql: string;
  /** The statement that creates it. */
  readonly definition: string;
  /** The columns that a statement can write, which excludes generated ones. */
  readonly columns: readonly string[];
  /** The positions of the primary key's columns. */
  readonly key: readonly number[];
  /** The collations of the primary key, by the columns' folded names. They can differ from those of the columns. */
  readonly collations: ReadonlyMap<string, string>;
  /** Whether the rows are stored by their `INTEGER PRIMARY KEY`, by another key (`WITHOUT ROWID`), or by an implicit rowid. */
  readonly storedBy: "integer key" | "key" | "rowid";
  /** The name of the implicit rowid. Undefined if there is none, or if columns have taken all three names. */
  readonly rowid: string | undefined;
  /** Whether it holds the data of a virtual table. */
  readonly isShadow: boolean;
}

export function tableOf(connection: Connection, name: string): Table | undefined {
  const [[type, hasNoRowid] = []] = connection.rows(
    "SELECT type, wr FROM pragma_table_list(?) WHERE schema = 'main'",
    name,
  );
  if (type !== "table" && type !== "shadow") return undefined;
  const all = connection.rows("SELECT name, pk, hidden FROM pragma_table_xinfo(?, 'main')", name);
  const columns = all.filter(([, , hidden]) => !hidden);
  const key = columns.flatMap(([, isKey], i) => (isKey ? [i] : []));
  const indexed = connection.rows(
    `SELECT c.name, c.coll FROM pragma_index_list(?, 'main') AS i, pragma_index_xinfo(i.name, 'main') AS c
     WHERE i.origin = 'pk' AND c.key`,
    name,
  );
  const storedBy = hasNoRowid ? "key" : key.length > indexed.length ? "integer key" : "rowid";
  const isFree = (alias: string): boolean => !all.some(([column]) => folded(column) === alias);
  return {
    name,
    sql: `main.${quoted(name)}`,
    definition: connection.value(
      "SELECT sql FROM main.sqlite_schema WHERE type = 'table' AND name = ? COLLATE NOCASE",
      name,
    ),
    columns: columns.map(([column]) => column),
    key,
    collations: new Map(indexed.map(([column, collation]) => [folded(column), collation])),
    storedBy,
    rowid: storedBy === "rowid" ? ["_rowid_", "rowid", "oid"].find(isFree) : undefined,
    isShadow: type === "shadow",
  };
}

/** The SQL that reads a row: the cells of its columns, and then its implicit rowid. */
export function rowOf({ columns, rowid }: Table): string {
  const cells = columns.map((column, i) => `${cellOf(quoted(column))} AS c${i}`);
  return [...cells, ...(rowid ? [`${rowid} AS id`] : [])].join();
}

/** The condition that finds a row through the index of its key. Its placeholders take the bound cells of `columns`. */
export function hasKey({ collations }: Table, columns: readonly string[]): string {
  const matches = (column: string): string =>
    `${quoted(column)} = ${cellValue} COLLATE ${quoted(collations.get(folded(column)) ?? "BINARY")}`;
  return columns.map(matches).join(" AND ");
}
