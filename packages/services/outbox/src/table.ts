import { type TraceContext, validTraceContext } from "@coterie/service-kit/internal";
import { values } from "@coterie/state-machine";
import { BlockedKeys, isMarkedKey } from "./blocked-keys.ts";
import type { Database, Dialect, Rows, Statement } from "./database.ts";
import { OutboxTableError } from "./errors.ts";
import { markFailedRows } from "./legacy/failed-rows.ts";
import { checkMessage, holdMsMax, type MessageOptions } from "./options.ts";

const bodies = values<unknown>();
const batchBytesMax = 8_388_608;
const errorLengthMax = 1_000;
/** How many rows one statement scans, if statements block the event loop. */
const scanMax = 5_000;

export type Kind = "task" | "message";

/** A row that a relay has claimed. */
export interface Row {
  readonly id: number;
  /** The id of the put. It is random, because the numbers of rows repeat in other tables, and after a restore. */
  readonly uid: string;
  readonly kind: string;
  readonly queue: string;
  readonly body: Uint8Array;
  /** With the delay that is left. */
  readonly options: MessageOptions;
  readonly attempts: number;
  /** How long ago a relay first claimed the row. */
  readonly triedMs: number;
  /** The span that was active when the row was written. */
  readonly trace: TraceContext | undefined;
  /** Whether the writer has noted that no schema has checked the input. */
  readonly isRaw: boolean;
}

/** The value of `traceColumn`: the fields of a trace context, and `raw`. Earlier relays ignore fields that are not text. */
export type RowContext = Readonly<Record<string, string | true>>;

/** A row that could not be delivered. */
export interface FailedRow {
  readonly id: number;
  readonly kind: Kind;
  readonly queue: string;
  readonly key: string | undefined;
  readonly error: string;
  readonly failedAt: Date;
}

export interface OutboxCounts {
  /** Rows that are still to be delivered. */
  readonly waiting: number;
  readonly failed: number;
  /** The age of the oldest waiting row; 0 if there is none. */
  readonly oldestMs: number;
}

const columns =
  "id, uid, kind, queue, key, priority, delay_ms, ttl_ms, body, created_at, attempts, tried_at, held_until, failed_at, error";
/** An existing table may lack these columns, and works without them. */
export const traceColumn = "trace_context";
export const tagsColumn = "tags";

/** The layout of the table, which is a stored format, and the statements that need no relay. */
export class Layout {
  /** Quoted. The options allow only names that need no escaping. */
  readonly name: string;
  readonly dialect: Dialect;
  /** Not quoted, and without the schema. */
  readonly blockedIndex: string;
  readonly #index: string;

  constructor(table: string, dialect: Dialect) {
    this.name = `"${table.replace(".", '"."')}"`;
    this.dialect = dialect;
    this.#index = `"${table.split(".").at(-1)}_held"`;
    this.blockedIndex = `${table.split(".").at(-1)}_blocked`;
  }

  get create(): string {
    const { idType, bytesType, random, now } = this.dialect;
    return `CREATE TABLE IF NOT EXISTS ${this.name} (
  id ${idType},
  uid TEXT NOT NULL DEFAULT (${random}),
  kind TEXT NOT NULL,
  queue TEXT NOT NULL,
  key TEXT,
  priority BIGINT NOT NULL DEFAULT 0,
  delay_ms DOUBLE PRECISION NOT NULL DEFAULT 0,
  ttl_ms DOUBLE PRECISION,
  body ${bytesType} NOT NULL,
  created_at BIGINT NOT NULL DEFAULT (${now}),
  attempts BIGINT NOT NULL DEFAULT 0,
  tried_at BIGINT,
  held_until BIGINT NOT NULL DEFAULT 0,
  failed_at BIGINT,
  error TEXT,
  ${traceColumn} TEXT,
  ${tagsColumn} TEXT
);
CREATE INDEX IF NOT EXISTS ${this.#index} ON ${this.name} (held_until, id);
${this.createBlockedIndex}`;
  }

  get createBlockedIndex(): string {
    return `CREATE INDEX IF NOT EXISTS "${this.blockedIndex}" ON ${this.name} (queue, key, id) WHERE ${isMarkedKey};`;
  }

  /** Throws `OptionError`, and an error if the body cannot be encoded. */
  insert(kind: Kind, queue: string, body: unknown, options: MessageOptions, context?: RowContext): Statement {
    checkMessage(kind === "task" ? "add" : "put", queue, options);
    const { key = null, priority = 0, delayMs = 0, at, ttlMs = null } = options;
    // A date is stored as the delay from `created_at`, so both must come from the database's clock.
    const delay = at === undefined ? "?" : `CAST(? AS BIGINT) - ${this.dialect.now}`;
    const { buffer, byteOffset, length } = bodies.encode(body);
    const given = [
      kind,
      queue,
      key,
      priority,
      at?.getTime() ?? delayMs,
      ttlMs,
      Buffer.from(buffer, byteOffset, length),
    ];
    const optional = Object.entries({
      ...(context && { [traceColumn]: context }),
      ...(options.tags?.length && { [tagsColumn]: options.tags }),
    });
    const [column, mark] = [optional.map(([name]) => `, ${name}`).join(""), ", ?".repeat(optional.length)];
    return [
      `INSERT INTO ${this.name} (kind, queue, key, priority, delay_ms, ttl_ms, body${column}) VALUES (?, ?, ?, ?, ${delay}, ?, ?${mark})`,
      [...given, ...optional.map(([, value]) => JSON.stringify(value))],
    ];
  }
}

export function bodyOf({ body }: Row): unknown {
  // Decoding a Buffer would return the bytes in the body as Buffers too.
  return bodies.decode(new Uint8Array(body.buffer, body.byteOffset, body.length));
}

/** Reads and changes the rows of an outbox. Numbers are converted, because drivers return them as strings or bigints too. */
export class Table {
  readonly blockedKeys: BlockedKeys;
  readonly #database: Database;
  readonly #name: string;
  readonly #now: string;
  #isConverted = false;

  constructor(database: Database, { name, dialect }: Layout) {
    this.#database = database;
    this.#name = name;
    this.#now = dialect.now;
    this.blockedKeys = new BlockedKeys(database, name);
  }

  /** Throws `OutboxTableError`. */
  async check(timeoutMs: number): Promise<void> {
    await this.#database
      .query([`SELECT ${columns} FROM ${this.#name} LIMIT 0`, []], timeoutMs)
      .catch((error) => {
        throw /column/.test(error.message) || error.code === "42703"
          ? new OutboxTableError(this.#name, error)
          : error;
      });
  }

  /** The join returns one row with all columns, even if the table is empty. */
  async columns(timeoutMs: number): Promise<readonly string[]> {
    const sql = `SELECT own.* FROM (SELECT 1) AS one LEFT JOIN (SELECT * FROM ${this.#name} LIMIT 0) AS own ON 1 = 1`;
    const [row] = await this.#database.query([sql, []], timeoutMs);
    return Object.keys(row ?? {});
  }

  /**
   * Claims the oldest rows that are free. A row is not free while it is held, while an earlier row with its key is held, or
   * while a row of its queue is held after an error. Rows whose key is blocked are marked instead. There is no cursor, because
   * rows do not commit in the order of their ids. Undefined if the database is busy.
   */
  async claim(count: number, leaseMs: number): Promise<readonly Row[] | "only marked" | undefined> {
    const [table, now] = [this.#name, this.#now];
    // A read would fix the snapshot of the application's transaction, whose first write could then fail.
    if (this.#database.isInUse?.()) return undefined;
    if (!this.#isConverted)
      for await (const { range } of this.#ranges(0, leaseMs))
        if (!(await markFailedRows(this.#database, table, range, leaseMs))) return undefined;
    this.#isConverted = true;
    // An idle relay only reads.
    const candidates = await this.#candidates(leaseMs);
    if (candidates === undefined || !(await this.blockedKeys.hasUnmarked(leaseMs))) return [];
    const free = this.#free(candidates, count, await this.blockedKeys.exceed(scanMax, leaseMs));
    const changed = await this.#database.write(
      `UPDATE ${table} SET held_until = coalesce(mark, ${now} + ${leaseMs}),
        attempts = CASE WHEN mark IS NULL THEN attempts + 1 ELSE attempts END,
        tried_at = coalesce(tried_at, CASE WHEN mark IS NULL THEN ${now} END)
      FROM (
        SELECT id AS row_id, ${this.blockedKeys.markOfOne} AS mark
        FROM (SELECT id, queue, key, sum(bytes) OVER (ORDER BY id) - bytes AS ahead FROM (${free}) AS free) AS one
        WHERE ahead < ${batchBytesMax} LIMIT ${count}
      ) AS batch WHERE id = row_id
      RETURNING id, attempts, held_until`,
      leaseMs,
    );
    if (changed === undefined) return undefined;
    if (changed.length === 0) return [];
    const claimed = changed.filter(({ held_until }) => Number(held_until) >= 0);
    if (claimed.length === 0) {
      await this.#database.pause?.();
      return "only marked";
    }
    // The bodies are read separately, so that a relay that stops reading cannot hold the lock of the claim.
    const sql = `SELECT *, ${now} AS now FROM ${table} WHERE id IN (${idsOf(claimed)}) ORDER BY id`;
    const attempts = new Map(claimed.map(({ id, attempts }) => [Number(id), Number(attempts)]));
    const rows = await this.#database.query([sql, []], leaseMs);
    return rows.map((row) => rowOf(row, attempts.get(Number(row.id))!));
  }

  /** The query for the oldest free rows among the candidates. */
  #free(candidates: string, count: number, hasBacklog: boolean): string {
    const oldest = (where: string, order: string): string => `
      SELECT id, queue, key, length(body) AS bytes FROM ${this.#name} AS one
      WHERE ${where} AND failed_at IS NULL
        AND id NOT IN (SELECT id FROM outbox$held)
        AND queue NOT IN (SELECT queue FROM outbox$held WHERE error IS NOT NULL)
        AND NOT EXISTS (
          SELECT 1 FROM outbox$held AS held WHERE held.queue = one.queue AND held.key = one.key AND held.id < one.id
        )
      ORDER BY ${order} LIMIT ${count}`;
    // SQLite needs the equality to skip the rows before the candidates in the index.
    const unheld = this.#database.pause ? `held_until = 0 AND ${candidates}` : "held_until BETWEEN 0 AND 0";
    // Both orders keep the database from reading the backlog of blocked keys by its ids.
    const aroundBacklog = `SELECT * FROM (${oldest(unheld, "held_until, id")}) AS unheld
      UNION ALL SELECT * FROM (${oldest(`held_until BETWEEN 1 AND ${Number.MAX_SAFE_INTEGER}`, "id + 0")}) AS expired
      ORDER BY id LIMIT ${count}`;
    return `WITH outbox$held AS MATERIALIZED (SELECT id, queue, key, error FROM ${this.#name} WHERE ${this.#isHeld})
      ${hasBacklog ? aroundBacklog : oldest(`${candidates} AND held_until + 0 >= 0`, "id")}`;
  }

  /** A hold that ends later than any relay may ask for means that the clock was set back. */
  get #isHeld(): string {
    return `held_until > ${this.#now} AND held_until <= ${this.#now} + ${2 * holdMsMax}`;
  }

  /**
   * A condition for the rows that a claim must look at; undefined if there are none. If statements block, the condition skips
   * the backlog of queues that are held after an error. It excludes all rows of these queues, so that no row overtakes another.
   */
  async #candidates(timeoutMs: number): Promise<string | undefined> {
    const database = this.#database;
    // Marked rows count, because another relay may free them before the claim.
    let open = "(failed_at IS NULL OR held_until + 0 < 0)";
    if (database.pause !== undefined) {
      const sql = `SELECT DISTINCT queue FROM ${this.#name} WHERE ${this.#isHeld} AND error IS NOT NULL`;
      const held = await database.query([sql, []], timeoutMs);
      open += ` AND queue NOT IN (${held.map(({ queue }) => database.text(queue as string)).join()})`;
    }
    for await (const { after, range } of this.#ranges(0, timeoutMs)) {
      const any = `SELECT 1 FROM ${this.#name} WHERE ${range} AND ${open} LIMIT 1`;
      if ((await database.query([any, []], timeoutMs)).length > 0) return `id > ${after} AND ${open}`;
    }
    return undefined;
  }

  /** Divides the rows after an id into ranges that one statement may scan. */
  async *#ranges(
    from: number,
    timeoutMs: number,
  ): AsyncIterable<{ readonly after: number; readonly range: string }> {
    const database = this.#database;
    let after = from;
    while (database.pause !== undefined) {
      const sql = `SELECT id FROM ${this.#name} WHERE id > ${after} ORDER BY id LIMIT 1 OFFSET ${scanMax - 1}`;
      const [last] = await database.query([sql, []], timeoutMs);
      if (last === undefined) break;
      yield { after, range: `id > ${after} AND id <= ${Number(last.id)}` };
      after = Number(last.id);
      await database.pause();
    }
    yield { after, range: `id > ${after}` };
  }

  /** The statement that deletes delivered rows. */
  delivered(rows: readonly Row[]): string {
    return `DELETE FROM ${this.#name} WHERE id IN (${idsOf(rows)})`;
  }

  /** The statement that frees rows that were claimed but not tried. */
  released(rows: readonly Row[]): string {
    return this.#update(rows, "held_until = 0");
  }

  /** The statement that holds rows back after an error that may pass. */
  postponed(rows: readonly Row[], error: Error, ms: number): string {
    return this.#update(rows, `held_until = ${this.#now} + ${ms}, error = ${this.#reason(error)}`);
  }

  /** The statement that marks a row as failed. */
  failed(row: Row, error: Error): string {
    return this.#update([row], `held_until = -id, failed_at = ${this.#now}, error = ${this.#reason(error)}`);
  }

  /** Changes only rows that no other relay has claimed since. */
  #update(rows: readonly Row[], changes: string): string {
    const claims = rows.map(({ id, attempts }) => `(${id}, ${attempts})`).join();
    return `UPDATE ${this.#name} SET ${changes} WHERE id IN (${idsOf(rows)}) AND (id, attempts) IN (VALUES ${claims})`;
  }

  #reason({ message }: Error): string {
    return this.#database.text(message.slice(0, errorLengthMax).replaceAll("\0", ""));
  }

  /** Returns false if the database is busy. */
  async write(sql: string, timeoutMs: number): Promise<boolean> {
    return (await this.#database.write(sql, timeoutMs)) !== undefined;
  }

  async counts(timeoutMs: number): Promise<OutboxCounts> {
    const sum = { waiting: 0, failed: 0, oldestMs: 0 };
    const sql = `SELECT count(*) - count(failed_at) AS waiting, count(failed_at) AS failed,
      ${this.#now} - min(CASE WHEN failed_at IS NULL THEN created_at END) AS oldest FROM ${this.#name}`;
    for await (const { range } of this.#ranges(0, timeoutMs)) {
      const { waiting, failed, oldest } = (
        await this.#database.query([`${sql} WHERE ${range}`, []], timeoutMs)
      )[0]!;
      sum.waiting += Number(waiting);
      sum.failed += Number(failed);
      sum.oldestMs = Math.max(sum.oldestMs, Number(oldest));
    }
    return sum;
  }

  async listFailed(after: number, limit: number, timeoutMs: number): Promise<readonly FailedRow[]> {
    const rows: Rows[number][] = [];
    for await (const { range } of this.#ranges(after, timeoutMs)) {
      const sql = `SELECT id, kind, queue, key, error, failed_at FROM ${this.#name}
        WHERE failed_at IS NOT NULL AND ${range} ORDER BY id LIMIT ?`;
      if (rows.push(...(await this.#database.query([sql, [limit - rows.length]], timeoutMs))) === limit)
        break;
    }
    return rows.map((row) => ({
      id: Number(row.id),
      kind: row.kind as Kind,
      queue: row.queue as string,
      key: (row.key as string | null) ?? undefined,
      error: row.error as string,
      failedAt: new Date(Number(row.failed_at)),
    }));
  }

  retry(id: number, timeoutMs: number): Promise<boolean> {
    return this.#onFailed(
      `UPDATE ${this.#name} SET failed_at = NULL, error = NULL, tried_at = NULL`,
      id,
      timeoutMs,
    );
  }

  discard(id: number, timeoutMs: number): Promise<boolean> {
    return this.#onFailed(`DELETE FROM ${this.#name}`, id, timeoutMs);
  }

  async #onFailed(change: string, id: number, timeoutMs: number): Promise<boolean> {
    const sql = `${change} WHERE id = ? AND failed_at IS NOT NULL RETURNING id`;
    if ((await this.#database.query([sql, [id]], timeoutMs)).length === 0) return false;
    // After an error, the sweeps of the relays free the rest.
    while (await this.blockedKeys.free([-id], timeoutMs).catch(() => false));
    return true;
  }
}

function idsOf(rows: readonly { readonly id?: unknown }[]): string {
  return rows.map(({ id }) => Number(id)).join();
}

function rowOf(row: Rows[number], attempts: number): Row {
  const now = Number(row.now);
  const waitedMs = Math.max(0, now - Number(row.created_at));
  return {
    id: Number(row.id),
    uid: row.uid as string,
    kind: row.kind as string,
    queue: row.queue as string,
    body: row.body as Uint8Array,
    options: {
      key: (row.key as string | null) ?? undefined,
      priority: Number(row.priority),
      delayMs: Math.max(0, Math.ceil(Number(row.delay_ms) - waitedMs)),
      ttlMs: row.ttl_ms === null ? undefined : Number(row.ttl_ms),
      ...(typeof row[tagsColumn] === "string" && { tags: tagsOf(row[tagsColumn]) }),
    },
    attempts,
    triedMs: now - Number(row.tried_at),
    ...contextOf(row[traceColumn]),
  };
}

/** A damaged context must not keep its row from being delivered. */
function contextOf(text: unknown): Pick<Row, "trace" | "isRaw"> {
  try {
    const context: RowContext | null = typeof text === "string" ? JSON.parse(text) : null;
    return { trace: validTraceContext(context), isRaw: context?.raw === true };
  } catch {
    return { trace: undefined, isRaw: false };
  }
}

/** The queue refuses damaged tags, so that only their row fails. */
function tagsOf(text: string): readonly string[] {
  try {
    return JSON.parse(text);
  } catch {
    return [""];
  }
}
