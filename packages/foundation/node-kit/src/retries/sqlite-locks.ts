import { systemClock } from "../time/system-clock.ts";
import { sleep } from "../time/time-limits.ts";

/** A connection of `node:sqlite` or `better-sqlite3`. */
export interface SqliteConnection {
  prepare(sql: string): { all(): unknown[]; [Symbol.dispose]?(): void };
}

const pauseMsMax = 25;

/** Whether SQLite has refused a statement because another connection holds a lock. */
export function isSqliteLocked(error: unknown): boolean {
  return /database is locked/.test((error as Error | undefined)?.message ?? "");
}

/** Frees the statement at once where the driver can, because each one that awaits garbage collection slows SQLite down. */
function runOnce(connection: SqliteConnection, sql: string): unknown[] {
  const statement = connection.prepare(sql);
  try {
    return statement.all();
  } finally {
    statement[Symbol.dispose]?.();
  }
}

function busyTimeoutOf(connection: SqliteConnection): number {
  // The row may be an array, and the value a bigint.
  return Number(Object.values(runOnce(connection, "PRAGMA busy_timeout")[0] as object)[0]);
}

function setBusyTimeout(connection: SqliteConnection, ms: number): void {
  // better-sqlite3 refuses `exec` while the application iterates over rows.
  runOnce(connection, `PRAGMA busy_timeout = ${ms}`);
}

/**
 * Calls `act` at once, and again while another connection holds a lock that `act` needs. SQLite's own busy timeout would block
 * the event loop, so it is off during each call. `act` must be synchronous, and safe to repeat. Throws the driver's error after
 * `timeoutMs`, which is the connection's busy timeout by default.
 */
export async function retryWhileSqliteIsLocked<Value>(
  connection: SqliteConnection,
  act: () => Value,
  timeoutMs?: number,
): Promise<Value> {
  // Other processes hold their locks in real time.
  const clock = systemClock();
  const since = clock.now();
  for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, pauseMsMax)) {
    const ownMs = busyTimeoutOf(connection);
    if (ownMs > 0) setBusyTimeout(connection, 0);
    try {
      return act();
    } catch (error) {
      if (!isSqliteLocked(error) || clock.now() - since >= (timeoutMs ?? ownMs)) throw error;
    } finally {
      if (ownMs > 0) setBusyTimeout(connection, ownMs);
    }
    await sleep(clock, pauseMs);
  }
}
