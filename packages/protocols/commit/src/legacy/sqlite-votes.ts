// Version 1 of the SQLite participant's votes, which releases up to 1.2.0 stored: a changeset of SQLite's session extension.
// Since 1.2.0, the table `coterie_last_vote` has the vote's node and columns.
import type { TransactionId } from "../core/transaction-id.ts";
import { type Cell, idOf } from "../participants/sqlite/changes/cells.ts";
import { type ChangesetTable, readChangeset } from "../participants/sqlite/changes/changeset.ts";
import type { Cells, Changes, RowChange } from "../participants/sqlite/changes/replay.ts";
import { tableOf } from "../participants/sqlite/changes/tables.ts";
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
  const tables = changed.map((table) => ({
    name: table.name,
    columns: known.get(table.name)?.columns.map(([name]) => name) ?? presentColumns(connection, table),
    key: table.key,
    rows: withoutEchoes(table),
  }));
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

/** If an equal key has replaced a key, such as 1.0 and 1, a session lists the row both as updated and as inserted. */
function withoutEchoes({ key, rows }: ChangesetTable): RowChange[] {
  const idsOf = (cells: Cells, other?: Cells): string =>
    idOf(key.map((i) => (cells[i] ?? other?.[i]) as Cell));
  const updated = new Set(
    rows.flatMap(({ before, after }) => (before && after ? [idsOf(after, before)] : [])),
  );
  return rows.filter(({ before, after }) => before || !updated.has(idsOf(after!)));
}
