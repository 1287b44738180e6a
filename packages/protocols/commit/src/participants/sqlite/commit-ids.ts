// After a disk error, a commit may be visible, or appear after a crash. So a one-phase commit stores its id, and looks for it.
import { sleep, systemClock } from "@coterie/node-kit";
import type { TransactionId } from "../../core/transaction-id.ts";
import { type Connection, isClosed, isForbidden } from "./connection.ts";

const diskRetryMs = 100;

/** Returns whether the error is SQLITE_FULL or SQLITE_IOERR_WRITE. Unlike a failed sync, these leave no commit that a crash could reveal. */
export function isFailedWrite(error: unknown): boolean {
  const { errcode } = error as { errcode?: number };
  return errcode === 13 || errcode === 778;
}

/** A read-only database, or one whose authorizer forbids the table, works without it. */
export function createCommitTable(connection: Connection): void {
  try {
    connection.exec(
      "CREATE TABLE IF NOT EXISTS main.coterie_commits (participant TEXT PRIMARY KEY, id TEXT) WITHOUT ROWID",
    );
  } catch (error) {
    if (!isForbidden(error)) throw error;
  }
}

/** Stores the id in the open transaction, unless that would be its only write to the main database and so cost a sync. */
export function storeCommitId(
  connection: Connection,
  site: string,
  id: TransactionId,
  writesMain: () => boolean,
): void {
  try {
    if (writesMain()) connection.rows("REPLACE INTO main.coterie_commits VALUES (?, ?)", site, id);
  } catch (error) {
    // An authorizer may forbid the write, and the transaction can commit without it. But a full disk may have rolled it back.
    if (!connection.isInTransaction()) throw error;
  }
}

/**
 * Makes the visible state durable with a write that changes nothing. After a failed COMMIT, a crash could otherwise bring back
 * its rollback journal, or its pages in the write-ahead log.
 */
export function syncAfterFailure(connection: Connection): void {
  connection.exec(`PRAGMA main.user_version = ${connection.value("PRAGMA main.user_version")}`);
}

/** Returns whether a COMMIT has taken effect although it has thrown `failure`. Retries until the disk works again. */
export async function wasCommitted(
  connection: Connection,
  id: TransactionId,
  failure: unknown,
  onRetry: (error: unknown) => void,
): Promise<boolean> {
  for (;;) {
    try {
      return await connection.whenUnlocked(() => {
        if (!isFailedWrite(failure)) syncAfterFailure(connection);
        return (
          connection.hasTable("coterie_commits") &&
          connection.rows("SELECT 1 FROM main.coterie_commits WHERE id = ?", id).length > 0
        );
      });
    } catch (error) {
      // The outcome stays unknown. A rejection would mean `aborted`.
      if (isClosed(error)) return new Promise(() => {});
      onRetry(error);
    }
    // This wait must not keep the process alive after the coordinator has closed.
    await sleep(systemClock({ keepAlive: false }), diskRetryMs);
  }
}
