// The counters of AUTOINCREMENT. No session or trigger reports their changes.
import { getOrCreate } from "../../../core/maps.ts";
import { type Connection, quoted } from "../connection.ts";
import { areSame, bind, type Cell, cellOf, cellValue } from "./cells.ts";

/** The values of `sqlite_sequence` by table. A table has none before its first insert, and several only by a user's mistake. */
export type Sequences = ReadonlyMap<string, readonly Cell[]>;
export type SequenceChange = readonly [table: string, before: readonly Cell[], after: readonly Cell[]];

/** Undefined if the database has no such table. */
export function readSequences(connection: Connection, home = "main"): Sequences | undefined {
  if (connection.rows("SELECT 1 FROM pragma_table_info('sqlite_sequence', ?)", home).length === 0)
    return undefined;
  const sequences = new Map<string, Cell[]>();
  const text = `SELECT name, ${cellOf("seq")} AS seq FROM ${quoted(home)}.sqlite_sequence`;
  for (const [name, value] of connection.rowsOnce(text, true))
    getOrCreate(sequences, String(name), () => []).push(value);
  return sequences;
}

/** Includes the unchanged counters of `tables`, because the replay of their rows may raise them. */
export function sequenceChanges(
  before: Sequences | undefined,
  after: Sequences | undefined,
  tables: readonly string[],
): SequenceChange[] {
  if (!before || !after) return [];
  return [...new Set([...before.keys(), ...after.keys(), ...tables])]
    .map((table): SequenceChange => [table, before.get(table) ?? [], after.get(table) ?? []])
    .filter(([table, old, now]) => tables.includes(table) || !areSame(old, now));
}

/** Calls `writeRows`, and then sets the counters. One that another connection has changed since the vote does not go down. */
export function withSequences(
  connection: Connection,
  changes: readonly SequenceChange[],
  writeRows: () => void,
): void {
  const found = changes.length > 0 ? readSequences(connection) : undefined;
  writeRows();
  if (found === undefined) return;
  const raised = readSequences(connection)!;
  for (const [table, before, after] of changes) {
    const values = found.get(table) ?? [];
    const isAhead =
      !areSame(values, before) && (areSame(before, after) || (values[0] ?? 0) > (after[0] ?? 0));
    const wanted = isAhead ? values : after;
    if (areSame(wanted, raised.get(table) ?? [])) continue;
    connection.rows("DELETE FROM main.sqlite_sequence WHERE name = ?", table);
    for (const cell of wanted)
      connection.rows(`INSERT INTO main.sqlite_sequence VALUES (?, ${cellValue})`, table, ...bind(cell));
  }
}
