import { values } from "@coterie/state-machine";
import type { TransactionId } from "../../core/transaction-id.ts";
import { changesOfVersion1, nodeOfVersion1 } from "../../legacy/sqlite-votes.ts";
import type { Changes } from "./changes/replay.ts";
import type { Connection } from "./connection.ts";
import { dropGuards } from "./guards.ts";

/** A row of `coterie_promises`. It locks the file for the participants of all processes. */
export interface Vote {
  readonly participant: string;
  readonly id: TransactionId;
  /** The keys of the other participants' sites. */
  readonly others: readonly string[];
  /** The participant's node. Undefined if the vote does not name it. */
  readonly node: string | undefined;
}

/** The column `others`, as JSON. Version 1 has only the list. */
type Description = { readonly version: 2; readonly node?: string; readonly others: string[] } | string[];

const where = "WHERE participant = ? AND id = ?";

export function createVoteTable(connection: Connection): void {
  connection.exec(
    "CREATE TABLE IF NOT EXISTS main.coterie_promises (participant TEXT, id TEXT, changes BLOB, others TEXT, PRIMARY KEY (participant, id))",
  );
}

export function readVotes(connection: Connection): Vote[] {
  return connection
    .rows("SELECT participant, id, others FROM main.coterie_promises")
    .map(([participant, id, text]) => {
      const found: Description = JSON.parse(text);
      return Array.isArray(found)
        ? { participant, id, others: found, node: nodeOfVersion1(connection, participant, id) }
        : { participant, id, others: found.others, node: found.node };
    });
}

export function storeVote(
  connection: Connection,
  { participant, id, others, node }: Vote,
  changes: Changes,
): void {
  const description = JSON.stringify({ version: 2, node, others });
  connection.rows(
    "INSERT INTO main.coterie_promises VALUES (?, ?, ?, ?)",
    participant,
    id,
    values().encode(changes),
    description,
  );
}

export function hasVote(connection: Connection, participant: string, id: TransactionId): boolean {
  return connection.rows(`SELECT 1 FROM main.coterie_promises ${where}`, participant, id).length > 0;
}

/** Undefined if the vote is no longer stored. */
export function changesOfVote(
  connection: Connection,
  participant: string,
  id: TransactionId,
): Changes | undefined {
  const [[bytes, text] = []] = connection.rows(
    `SELECT changes, others FROM main.coterie_promises ${where}`,
    participant,
    id,
  );
  if (bytes === undefined) return undefined;
  const found: Description = JSON.parse(text);
  if (Array.isArray(found)) return changesOfVersion1(connection, participant, id, bytes);
  if (found.version !== 2)
    throw new Error(`A newer release has stored it, in version ${found.version}. Run that release.`);
  return values<Changes>().decode(bytes);
}

/** Must run in a transaction. Leaves the guards of another vote alone. */
export function deleteVote(connection: Connection, participant: string, id: TransactionId): void {
  if (connection.rows(`DELETE FROM main.coterie_promises ${where} RETURNING 1`, participant, id).length > 0)
    dropGuards(connection);
}
