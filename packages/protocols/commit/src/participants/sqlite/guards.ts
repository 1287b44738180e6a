// No lock survives a crash, so triggers in the file keep other connections from writing what a prepared transaction needs.
import type { TransactionId } from "../../core/transaction-id.ts";
import { areSame } from "./changes/cells.ts";
import type { Changes, TableChanges } from "./changes/replay.ts";
import type { Link } from "./changes/schema-watch.ts";
import { type Connection, folded, literal, quoted } from "./connection.ts";

/** Must run in the transaction that stores the vote. */
export function addGuards(
  connection: Connection,
  id: TransactionId,
  changes: Changes,
  links: readonly Link[],
): void {
  // Programs that retry while SQLite is locked look for the first three words.
  const refusal = `RAISE(ABORT, ${literal(`database is locked by the prepared transaction ${id}`)})`;
  const changed = new Map(changes.tables.map((table) => [folded(table.name), table]));
  for (const [index, name] of guardedTables(connection, changes, changed, links).entries()) {
    const table = changed.get(folded(name));
    // SQLite refuses to drop a column that a trigger mentions.
    const needed = table?.columns.filter((_, i) =>
      table.rows.some(({ before, after }) => before?.[i] !== undefined || after?.[i] !== undefined),
    );
    const mentions = needed?.map((column) => `SELECT NEW.${quoted(column)};`).join(" ") ?? "";
    for (const event of ["INSERT", "UPDATE", "DELETE"])
      connection.exec(
        `CREATE TRIGGER main."coterie guard ${index} ${event}" BEFORE ${event} ON ${quoted(name)}
         WHEN EXISTS (SELECT 1 FROM coterie_promises) BEGIN SELECT ${refusal}; ${event === "INSERT" ? mentions : ""} END`,
      );
  }
}

/** Must run in the transaction that deletes the vote. Returns whether there were any. */
export function dropGuards(connection: Connection): boolean {
  const guards = connection.rows(
    "SELECT name FROM main.sqlite_schema WHERE type = 'trigger' AND name GLOB 'coterie guard *'",
  );
  for (const [name] of guards) connection.exec(`DROP TRIGGER main.${quoted(name)}`);
  return guards.length > 0;
}

function guardedTables(
  connection: Connection,
  { sequences }: Changes,
  changed: ReadonlyMap<string, TableChanges>,
  links: readonly Link[],
): string[] {
  const names = new Set(changed.keys());
  for (const [table, before, after] of sequences) if (!areSame(before, after)) names.add(folded(table));
  for (const [child, from, parent, to] of links) {
    if (mayChange(changed.get(folded(child)), "after", from)) names.add(folded(parent));
    if (mayChange(changed.get(folded(parent)), "before", to)) names.add(folded(child));
  }
  const typeOf = (name: string): unknown[] | undefined =>
    connection.rows("SELECT type FROM pragma_table_list(?) WHERE schema = 'main'", name)[0];
  const types = new Map([...names].map((name) => [name, typeOf(name)?.[0]]));
  // A virtual table can have no triggers. But the triggers of other tables may write to it.
  if ([...types.values()].includes("shadow"))
    for (const [name] of connection.rows(
      "SELECT DISTINCT tbl_name FROM main.sqlite_schema WHERE type = 'trigger'",
    ))
      types.set(folded(name), typeOf(name)?.[0]);
  return [...types.keys()].filter((name) => types.get(name) === "table");
}

/** Whether the changes add (`after`) or remove (`before`) a value of the column. An update never changes the primary key. */
function mayChange(
  table: TableChanges | undefined,
  side: "before" | "after",
  column: string | null,
): boolean {
  if (table === undefined) return false;
  const place = column === null ? undefined : table.columns.map(folded).indexOf(folded(column));
  // A generated column is not among the columns, and may follow any other.
  const isUpdated = (after: readonly unknown[]): boolean =>
    place !== undefined && (place < 0 || after[place] !== undefined);
  return table.rows.some((row) => (row.before && row.after ? isUpdated(row.after) : row[side] !== undefined));
}
