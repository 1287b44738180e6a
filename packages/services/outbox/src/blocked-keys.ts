// A failed row blocks the later rows of its key. It has its negated id in `held_until`, and a claim gives the same mark to the
// rows that it meets behind it. Later claims skip marked rows without reading them.
import type { Database } from "./database.ts";

/** How many rows one statement frees. */
const freedMax = 5_000;
/** How many marks one sweep checks. */
const sweptMax = 200;

/** The rows in the index of blocked keys. The sum keeps the database from using the index on `held_until` in its place. */
export const isMarkedKey = "held_until + 0 < 0 AND key IS NOT NULL";

/** A row is blocked while an earlier row with its key has a mark, so rows can be freed in steps, and in any order. */
export class BlockedKeys {
  readonly #database: Database;
  readonly #table: string;
  /** The next sweep begins below this mark. */
  #swept = 0;

  constructor(database: Database, table: string) {
    this.#database = database;
    this.#table = table;
  }

  /** An expression for the mark that blocks the row `one`, or NULL. It reads one row: only the index has this order. */
  get markOfOne(): string {
    return `CASE WHEN one.key IS NOT NULL AND ${this.#markBelow("0")} IS NOT NULL THEN (
      SELECT CASE WHEN queue = one.queue AND key = one.key AND id < one.id THEN held_until END FROM ${this.#table}
      WHERE ${isMarkedKey} AND (queue, key) >= (one.queue, one.key) ORDER BY queue, key, id LIMIT 1
    ) END`;
  }

  #markBelow(mark: string): string {
    return `(SELECT held_until FROM ${this.#table} WHERE held_until < ${mark} ORDER BY held_until DESC LIMIT 1)`;
  }

  #hasEnded(mark: string): string {
    return `(SELECT failed_at FROM ${this.#table} WHERE id = -${mark}) IS NULL`;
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

  /** Frees some rows with these marks, unless their row has failed again. Returns whether there may be more. */
  async free(marks: readonly number[], timeoutMs: number): Promise<boolean> {
    const [database, table] = [this.#database, this.#table];
    if (marks.length === 0 || database.isInUse?.()) return false;
    const sql = `UPDATE ${table} SET held_until = 0 WHERE id IN (
      SELECT id FROM ${table} AS one WHERE held_until IN (${marks.join()}) AND ${this.#hasEnded("one.held_until")} LIMIT ${freedMax}
    ) RETURNING id`;
    if ((await database.write(sql, timeoutMs))?.length !== freedMax) return false;
    await database.pause?.();
    return true;
  }

  /**
   * Checks the next few marks, and frees the rows that a crash or an operator's DELETE has left without their failed row.
   * Returns whether there may be more.
   */
  async sweep(timeoutMs: number): Promise<boolean> {
    if (this.#database.isInUse?.()) return false;
    const sql = `SELECT mark, CASE WHEN ${this.#hasEnded("marks.mark")} THEN 1 ELSE 0 END AS ended FROM (
      WITH RECURSIVE outbox$marks (mark, number) AS (
        SELECT ${this.#markBelow(String(this.#swept))}, 1
        UNION ALL SELECT ${this.#markBelow("mark")}, number + 1 FROM outbox$marks WHERE mark < 0 AND number < ${sweptMax}
      ) SELECT mark FROM outbox$marks
    ) AS marks WHERE mark < 0 ORDER BY mark`;
    const rows = await this.#database.query([sql, []], timeoutMs);
    const ended = rows.filter(({ ended }) => Number(ended) === 1).map(({ mark }) => Number(mark));
    if (await this.free(ended, timeoutMs)) return true;
    this.#swept = rows.length === sweptMax ? Number(rows[0]!.mark) : 0;
    return false;
  }
}
