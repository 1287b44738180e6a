// Version 1 of the SQLite participant's votes, which releases up to 1.2.0 stored: a changeset of SQLite's session extension.
// Since 1.2.0, the table `coterie_last_vote` has the vote's node and columns.
import type { TransactionId } from "../core/transaction-id.ts";
import { bind, type Cell, idOf } from "../participants/sqlite/changes/cells.ts";
import { type ChangesetTable, readChangeset } from "../participants/sqlite/changes/changeset.ts";
import type { Cells, Changes, RowChange } from "../participants/sqlite/changes/replay.ts";
import { hasKey, tableOf } from "../participants/sqlite/changes/tables.ts";
import { type Connection, isForbidden } from "../participants/sqlite/connection.ts";

type Tables = [table: string, { readonly columns: readonly [name: string, ...unknown[]][] }][];

function lastVote(connection: Connection, participant: string, id: TransactionId): (string | null)[] {
  if (!connection.hasTable("coterie_last_vote")) return [];
  try {
    return (
      connection.rows(
        "SELECT node, columns FROM main.coterie_last_vote WHERE participant = ? AND id = ?",
        participant,
        id,
      )[0] ?? []
    );
  } catch (error) {
    if (isForbidden(error)) return [];
    throw error;
  }
}

export function nodeOfVersion1(
  connection: Connection,
  participant: string,
  id: TransactionId,
): string | undefined {
  return lastVote(connection, participant, id)[0] ?? undefined;
}

export function changesOfVersion1(
  connection: Connection,
  participant: string,
  id: TransactionId,
  changeset: Uint8Array,
): Changes {
  const known = new Map(JSON.parse(lastVote(connection, participant, id)[1] ?? "[]") as Tables);
  // The statistics of ANALYZE are only hints, and have a key that their table does not declare.
  const changed = readChangeset(connection, changeset).filter(({ name }) => name !== "sqlite_stat1");
  const tables = changed.map((table) => {
    const columns = known.get(table.name)?.columns.map(([name]) => name) ?? presentColumns(connection, table);
    return { name: table.name, columns, key: table.key, rows: withoutEchoes(connection, table, columns) };
  });
  return { tables, sequences: [] };
}

/** A changeset has only the positions of its columns. */
function presentColumns(connection: Connection, { name, width, key }: ChangesetTable): readonly string[] {
  const now = tableOf(connection, name);
  if (now === undefined) return [];
  if (now.columns.length < width || now.key.join() !== key.join())
    throw new Error(`The table ${name} no longer has its ${width} columns, or has another primary key.`);
  return now.columns.slice(0, width);
}

/**
 * A session tells equal keys apart, such as 1 and 1.0, or "a" and "A" with NOCASE. So it can list a row twice, or list the
 * deletion or update of a row that the transaction has inserted itself.
 */
function withoutEchoes(
  connection: Connection,
  { name, key, rows }: ChangesetTable,
  columns: readonly string[],
): RowChange[] {
  const table = tableOf(connection, name);
  if (table === undefined) return rows;
  const keyOf = (cells: Cells, other?: Cells): Cell[] => key.map((i) => (cells[i] ?? other?.[i]) as Cell);
  const find = connection.prepare(
    `SELECT 1 FROM ${table.sql} WHERE ${hasKey(
      table,
      key.map((i) => columns[i]!),
    )}`,
  );
  const inserted = new Map(
    rows.flatMap((row) => (row.before ? [] : [[idOf(keyOf(row.after!)), row] as const])),
  );
  const changed = rows.filter(({ before, after }) => {
    if (!before) return false;
    const exists = find.all(...keyOf(before).flatMap(bind)).length > 0;
    if (!after) return exists;
    const id = idOf(keyOf(after, before));
    if (exists) inserted.delete(id);
    return exists || !inserted.has(id);
  });
  return [...changed, ...inserted.values()];
}
