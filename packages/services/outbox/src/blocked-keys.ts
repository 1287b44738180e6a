// A failed row blocks the later rows of its key. It has its negated id in `held_until`, and relays give the rows behind it the
// same mark. So the index on that column finds the blocked keys, and lets a claim skip their backlog without reading it.
import type { Database } from "./table.ts";

/** How many rows one statement marks or frees. */
const stepMax = 5_000;

/** The value of `held_until` for a row that fails. */
export const failedMark = "CASE WHEN key IS NULL THEN 0 ELSE -id END";

/** The condition that a mark blocks the row `one`. It needs `BlockedKeys.definition`. */
export const blocksRow = "blocked.queue = one.queue AND blocked.key = one.key AND -blocked.mark <= one.id";

/**
 * A key stays blocked until its last mark is gone, so rows can be freed in steps. Relays free them, and not `retry` or
 * `discard`, so that it also happens after a crash, or after an operator has deleted the failed row.
 */
export class BlockedKeys {
  readonly #database: Database;
  readonly #table: string;

  constructor(database: Database, table: string) {
    this.#database = database;
    this.#table = table;
  }

  /** Defines `outbox$blocked` in a `WITH RECURSIVE`. It reads one row for each mark. */
  get definition(): string {
    const table = this.#table;
    const first = (where: string): string =>
      `(SELECT id FROM ${table} WHERE ${where} ORDER BY held_until LIMIT 1)`;
    return `outbox$blocked (mark, queue, key) AS MATERIALIZED (
      SELECT held_until, queue, key FROM ${table} WHERE id = ${first("held_until < 0")}
      UNION ALL
      SELECT one.held_until, one.queue, one.key FROM outbox$blocked AS blocked
      JOIN ${table} AS one ON one.id = ${first("held_until > blocked.mark AND held_until < 0")}
    )`;
  }

  /** Whether the table has more marked rows than `count`. */
  exceed(count: number, timeoutMs: number): Promise<boolean> {
    return this.#has("held_until < 0", count, timeoutMs);
  }

  /** Whether a waiting row has no mark. */
  hasUnmarked(timeoutMs: number): Promise<boolean> {
    return this.#has("held_until >= 0 AND failed_at IS NULL", 0, timeoutMs);
  }

  async #has(where: string, offset: number, timeoutMs: number): Promise<boolean> {
    const sql = `SELECT 1 FROM ${this.#table} WHERE ${where} ORDER BY held_until LIMIT 1 OFFSET ${offset}`;
    return (await this.#database.query([sql, []], timeoutMs)).length > 0;
  }

  /** Frees some rows whose failed row is gone, and marks some that are blocked. Returns whether there may be more to do. */
  async step(timeoutMs: number): Promise<boolean> {
    const [database, table] = [this.#database, this.#table];
    if (database.isInUse?.() || !(await this.exceed(0, timeoutMs))) return false;
    const changes = async (sql: string): Promise<number> =>
      (await database.write(`${sql} RETURNING id`, timeoutMs))?.length ?? 0;
    const marks = `WITH RECURSIVE ${this.definition}`;
    const isFailed = `(SELECT failed_at FROM ${table} WHERE id = -blocked.mark) IS NOT NULL`;
    const ended = `SELECT mark FROM (${marks} SELECT mark FROM outbox$blocked AS blocked WHERE NOT ${isFailed}) AS ended LIMIT 100`;
    const endedMarks = (await database.query([ended, []], timeoutMs)).map(({ mark }) => Number(mark));
    let count = 0;
    // The row may have failed again since the query.
    if (endedMarks.length > 0)
      count += await changes(`UPDATE ${table} SET held_until = 0 WHERE id IN (
        SELECT id FROM ${table} WHERE held_until IN (${endedMarks.join()}) AND failed_at IS NULL LIMIT ${stepMax}
      )`);
    // With an equality in place of the range, PostgreSQL would ignore the order, and might not use the index.
    if (await this.hasUnmarked(timeoutMs))
      count += await changes(`UPDATE ${table} SET held_until = behind.mark FROM (
        ${marks} SELECT one.id AS row_id, max(blocked.mark) AS mark FROM (
          SELECT id, queue, key FROM ${table}
          WHERE held_until BETWEEN 0 AND 0 AND failed_at IS NULL ORDER BY held_until LIMIT ${stepMax}
        ) AS one JOIN outbox$blocked AS blocked ON ${blocksRow} WHERE ${isFailed} GROUP BY one.id
      ) AS behind WHERE id = behind.row_id`);
    if (count > 0) await database.pause?.();
    return count > 0;
  }
}
