import { isSqliteLocked, retryWhileSqliteIsLocked, sleep, systemClock } from "@coterie/node-kit";
import { chooseOptions, OptionError } from "@coterie/options";
import { isAdapter, type TransactionAdapter } from "./adapters.ts";
import type { Database, Dialect, Rows } from "./database.ts";
import { addBlockedIndex } from "./legacy/failed-rows.ts";
import { type OutboxOptions, outboxTable } from "./options.ts";
import { type Outbox, type OutboxWrites, openOutbox, queryMs, type Write } from "./outbox.ts";
import { Layout } from "./table.ts";

/** A `DatabaseSync` of `node:sqlite`, or a `Database` of `better-sqlite3`. */
export interface SqliteDatabase {
  /** Of `node:sqlite`. */
  readonly isTransaction?: boolean;
  /** Of `better-sqlite3`. */
  readonly inTransaction?: boolean;
  exec(sql: string): unknown;
  prepare(sql: string): { all(...values: never[]): unknown[]; run(...values: never[]): unknown };
}

/** Its writes are synchronous, so they work in the transaction functions of `better-sqlite3`. */
export type SqliteOutbox = Outbox<SqliteDatabase, void>;

/** What `openSqliteOutbox` resolves with. It also takes the definitions of jobs, and adapters, whose writes may be asynchronous. */
export type OpenedSqliteOutbox = OutboxWrites<TransactionAdapter, Promise<void>> &
  OutboxWrites<SqliteDatabase | TransactionAdapter<unknown>, void> &
  SqliteOutbox;

const dialect: Dialect = {
  now: "CAST(round((julianday('now') - 2440587.5) * 86400000) AS INTEGER)",
  // Without AUTOINCREMENT ids are reused, and a late relay would delete a new row.
  idType: "INTEGER PRIMARY KEY AUTOINCREMENT",
  bytesType: "BLOB",
  random: "lower(hex(randomblob(16)))",
};

/** How long one write of a relay waits for the lock. The relay then checks whether it was closed, and tries again. */
const writeMsMax = 100;

function refuseDatabase(advice = ""): never {
  throw new OptionError(`The first argument must be a database of node:sqlite or better-sqlite3.${advice}`);
}

function checkDatabase(database: SqliteDatabase, advice?: string): void {
  if (typeof database?.prepare !== "function" || typeof database.exec !== "function") refuseDatabase(advice);
}

/** Whether another connection has the lock, or the application has an open transaction on this connection. */
function isBusy(error: unknown): boolean {
  return /is locked|within a transaction|connection is busy|statements in progress/.test(
    (error as Error).message,
  );
}

function isInTransaction(database: SqliteDatabase): boolean {
  return (database.isTransaction ?? database.inTransaction) === true;
}

/** Waits for the locks of other connections. Does not join a transaction that the application begins during the wait. */
function whenUnlocked<Value>(database: SqliteDatabase, timeoutMs: number, act: () => Value): Promise<Value> {
  const mayJoin = isInTransaction(database);
  let locked: unknown;
  const attempt = (): Value => {
    if (!mayJoin && isInTransaction(database)) throw locked;
    try {
      return act();
    } catch (error) {
      if (isSqliteLocked(error)) locked = error;
      throw error;
    }
  };
  return retryWhileSqliteIsLocked(database, attempt, timeoutMs);
}

/** The database may have been opened with `returnArrays`, but the outbox reads columns by their names. */
function prepare(database: SqliteDatabase, sql: string): ReturnType<SqliteDatabase["prepare"]> {
  const statement = database.prepare(sql);
  (statement as { setReturnArrays?(isOn: boolean): void }).setReturnArrays?.(false);
  return statement;
}

/** The relay's own transaction. It cannot begin within the application's, so the relay never claims an uncommitted row. */
function write(database: SqliteDatabase, sql: string): Rows {
  database.exec("BEGIN IMMEDIATE");
  try {
    const statement = prepare(database, sql);
    // better-sqlite3 refuses `all` for a statement without results.
    const rows = /RETURNING [\w, ]+$/.test(sql) ? statement.all() : void statement.run();
    database.exec("COMMIT");
    return (rows ?? []) as Rows;
  } catch (error) {
    try {
      database.exec("ROLLBACK");
    } catch {
      // After some errors, SQLite has rolled back already.
    }
    throw error;
  }
}

/** Returns a promise only if the adapter does. */
function insert(
  client: SqliteDatabase | TransactionAdapter<unknown>,
  write: () => Write,
): Promise<void> | undefined {
  if (!isAdapter(client))
    checkDatabase(
      client,
      " Wrap the transaction of a library in fromDrizzle, fromKysely, fromKnex or fromPrisma.",
    );
  const { statement, checked } = write();
  if (checked) {
    checked.catch(() => {});
    throw new OptionError(
      "In SQLite, the job's schema must be synchronous. Check the input before the transaction, and pass the job's name.",
    );
  }
  const [sql, values] = statement;
  if (!isAdapter(client)) return void client.prepare(sql).run(...(values as never[]));
  const result = client.runStatement(sql, [...values]) as PromiseLike<unknown> | undefined;
  // Knex and Prisma run a statement only once its `then` is called.
  return typeof result?.then === "function" ? Promise.resolve(result).then(() => {}) : undefined;
}

/**
 * Opens an outbox in SQLite 3.35 or newer, and creates its table if there is none. Throws `OptionError`, `OutboxTableError`,
 * and the driver's errors.
 */
export async function openSqliteOutbox(
  connection: SqliteDatabase,
  options: OutboxOptions = {},
): Promise<OpenedSqliteOutbox> {
  const { table } = chooseOptions("openSqliteOutbox", options, outboxTable);
  if (table.includes("."))
    throw new OptionError(`In SQLite, table must be a name without a dot, not ${table}.`);
  checkDatabase(connection);
  // A wrapper that hides the application's transactions would let the relay read in them.
  if (!("isTransaction" in connection || "inTransaction" in connection)) refuseDatabase();
  const layout = new Layout(table, dialect);
  const database: Database = {
    query: ([sql, values], timeoutMs) =>
      whenUnlocked(connection, timeoutMs, () => prepare(connection, sql).all(...(values as never[])) as Rows),
    async write(sql) {
      try {
        return await whenUnlocked(connection, writeMsMax, () => write(connection, sql));
      } catch (error) {
        if (isBusy(error)) return undefined;
        throw error;
      }
    },
    text: (value) => `CAST(x'${Buffer.from(value).toString("hex")}' AS TEXT)`,
    isInUse: () => isInTransaction(connection),
    pause: () => sleep(systemClock(), 0),
  };
  const lookup = "SELECT 1 FROM sqlite_master WHERE name = ? COLLATE NOCASE";
  const lacks = async (name: string): Promise<boolean> =>
    (await database.query([lookup, [name]], queryMs)).length === 0;
  const run = (sql: string): Promise<unknown> =>
    whenUnlocked(connection, queryMs, () => connection.exec(sql));
  if (await lacks(table)) await run(layout.create);
  const outbox = await openOutbox(database, layout, insert);
  if (await lacks(layout.blockedIndex)) await addBlockedIndex(layout, run);
  return outbox as OpenedSqliteOutbox;
}
