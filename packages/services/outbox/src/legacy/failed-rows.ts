// The table of 1.x. It has no index of blocked keys, and a failed row has 0 in `held_until`, and so does not block its key.
import { emitWarning } from "@coterie/options";
import type { Database } from "../database.ts";

/** Marks the failed rows in a range of ids. Writes only if there are any. Returns false if the database is busy. */
export async function markFailedRows(
  database: Database,
  table: string,
  range: string,
  timeoutMs: number,
): Promise<boolean> {
  const where = `WHERE ${range} AND failed_at IS NOT NULL AND held_until + 0 >= 0`;
  if ((await database.query([`SELECT 1 FROM ${table} ${where} LIMIT 1`, []], timeoutMs)).length === 0)
    return true;
  const sql = `UPDATE ${table} SET held_until = -id ${where}`;
  return (await database.write(sql, timeoutMs)) !== undefined;
}

/** Runs `create`. The outbox also works without the index, so a user who may not create it only gets a warning. */
export async function addBlockedIndex(
  layout: { readonly createBlockedIndex: string },
  create: (sql: string) => Promise<unknown>,
): Promise<void> {
  await create(layout.createBlockedIndex).catch(({ message }: Error) =>
    emitWarning(
      `The outbox could not add an index, so failed rows slow it down. Run ${layout.createBlockedIndex} The reason: ${message}`,
    ),
  );
}
