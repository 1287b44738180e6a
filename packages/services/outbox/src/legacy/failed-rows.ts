// The table of 1.x, in which a failed row has 0 in `held_until`, and so does not block its key.
import { failedMark } from "../blocked-keys.ts";
import type { Database } from "../table.ts";

/** Marks the failed rows in a range of ids. Writes only if there are any. Returns false if the database is busy. */
export async function markFailedRows(
  database: Database,
  table: string,
  range: string,
  timeoutMs: number,
): Promise<boolean> {
  const where = `WHERE ${range} AND failed_at IS NOT NULL AND key IS NOT NULL AND held_until + 0 >= 0`;
  if ((await database.query([`SELECT 1 FROM ${table} ${where} LIMIT 1`, []], timeoutMs)).length === 0)
    return true;
  const sql = `UPDATE ${table} SET held_until = ${failedMark} ${where}`;
  return (await database.write(sql, timeoutMs)) !== undefined;
}
