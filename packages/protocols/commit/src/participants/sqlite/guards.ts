// No lock survives a crash, so triggers in the file keep other connections from writing what a prepared transaction has used.
import type { TransactionId } from "../../core/transaction-id.ts";
import type { Changes } from "./changes/replay.ts";
import { type Connection, folded, literal, quoted } from "./connection.ts";

/** Must run in the transaction that stores the vote. */
export function addGuards(
  connection: Connection,
  id: TransactionId,
  changes: Changes,
  used: readonly string[],
): void {
  // Programs that retry while SQLite is locked look for the first three words.
  const refusal = `RAISE(ABORT, ${literal(`database is locked by the prepared transaction ${id}`)})`;
  const changed = new Map(changes.tables.map((table) => [folded(table.name), table]));
  const names = [...used, ...changed.keys(), ...changes.sequences.map(([table]) => table)];
  for (const [index, [name, type]] of guardedTables(connection, names).entries()) {
    const table = changed.get(name);
    // SQLite refuses to drop a column that a trigger mentions.
    const needed = table?.columns.filter((_, i) =>
      table.rows.some(({ before, after }) => before?.[i] !== undefined || after?.[i] !== undefined),
    );
    const mentions = needed?.map((column) => `SELECT NEW.${quoted(column)};`).join(" ") ?? "";
    for (const event of ["INSERT", "UPDATE", "DELETE"])
      connection.exec(
        `CREATE TRIGGER main."coterie guard ${index} ${event}" ${type === "view" ? "INSTEAD OF" : "BEFORE"} ${event} ON ${quoted(name)}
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

function guardedTables(connection: Connection, used: readonly string[]): [name: string, type: string][] {
  const types = new Map<string, string>();
  const add = (name: string): void => {
    if (types.has(name)) return;
    const type = connection.value("SELECT type FROM pragma_table_list(?) WHERE schema = 'main'", name);
    types.set(name, type);
    if (type === "table") return;
    // A virtual table can have no triggers. But other triggers may write to it, and it may read a table or view that it names.
    const sources = `SELECT tbl_name FROM main.sqlite_schema WHERE (type = 'trigger' AND instr(lower(sql), ?))
      OR instr((SELECT lower(sql) FROM main.sqlite_schema WHERE lower(name) = ? AND rootpage = 0), lower(name))`;
    // A shadow table has its virtual table's name and a suffix. SQL doubles the quotes in a name.
    const [mention] = (type === "shadow" ? name.replace(/_[^_]*$/, "") : name).split(/["'`]/);
    for (const [source] of connection.rows(sources, type === "view" ? null : mention, name))
      add(folded(source));
  };
  for (const name of used) add(folded(name));
  return [...types].filter(
    ([name, type]) =>
      (type === "table" || type === "view") && !/^(sqlite_|coterie_(promises|commits)$)/.test(name),
  );
}
