import type { Host } from "@coterie/node-kit";
import { OptionError } from "@coterie/options";
import { connectMs, DatabaseServer } from "../database-server.ts";
import type { Connections } from "../takeover/spare-connections.ts";
import {
  type Ask,
  errorNumberOf,
  isReadOnly,
  type MysqlConnection,
  readOnlyVariables,
  run,
} from "./mysql-pool.ts";
import { formatId, type Names } from "./xid.ts";

const errors = { noSuchThread: 1094, unknownXid: 1397, resourceManager: 1401, rolledBack: 1402 } as const;

/** Uses another connection of the pool to inspect the server, and to end transactions that have lost their connection. */
export class XaServer extends DatabaseServer {
  readonly #name: string;
  readonly #pool: Connections<MysqlConnection>;

  constructor(name: string, pool: Connections<MysqlConnection>, clock: Host["clock"]) {
    super(name, clock);
    this.#name = name;
    this.#pool = pool;
  }

  /** Closes the connection after any failure, so that the next attempt gets another connection. */
  async #connected<Result>(act: (ask: Ask, discard: () => void) => Promise<Result>): Promise<Result> {
    const connection = await this.within(this.#pool.first(), connectMs, (late) =>
      this.#pool.giveBack(late, true),
    );
    const ask: Ask = (sql) => this.within(run(connection, sql));
    let isReusable = false;
    try {
      // Without autocommit, the server does not let a session end the transactions of other sessions.
      const hasAutocommit = (await ask("SELECT @@autocommit + 0"))[0]![0] === "1";
      if (!hasAutocommit) await ask("SET autocommit = 1");
      let isDiscarded = false;
      const result = await act(ask, () => (isDiscarded = true));
      isReusable = hasAutocommit && !isDiscarded;
      return result;
    } finally {
      if (!isReusable) connection.destroy();
      this.#pool.giveBack(connection, isReusable);
    }
  }

  /** Throws `OptionError` if the server cannot keep prepared transactions. Returns warnings about smaller risks. */
  inspect(): Promise<string[]> {
    return this.#connected(async (ask) => {
      const name = this.#name;
      const [version, flush, hasBinlog, syncBinlog] = (
        await ask("SELECT VERSION(), @@innodb_flush_log_at_trx_commit, @@log_bin + 0, @@sync_binlog")
      )[0]!;
      if (!keepsPrepared(version!))
        throw new OptionError(
          `${name} runs ${version}, which rolls back a prepared transaction when its client disconnects. Use MySQL 5.7.7, MariaDB 10.5.2 or newer.`,
        );
      if (flush === "0")
        throw new OptionError(
          `${name} would lose prepared transactions in a crash. Set innodb_flush_log_at_trx_commit = 1 on the server.`,
        );
      const warnings: string[] = [];
      if (flush === "2" || (hasBinlog === "1" && syncBinlog !== "1"))
        warnings.push(
          `${name} can lose its part of a committed transaction in a power failure. Set innodb_flush_log_at_trx_commit = 1 and sync_binlog = 1 on the server.`,
        );
      // See "Restrictions on XA Transactions" in MySQL's manual, and its bug 98709. MariaDB's numbers are all higher.
      if (hasBinlog === "1" && numberOf(version!) < 8_000_030)
        throw new OptionError(
          `${name} runs ${version} with a binary log, so it can lose its part of a committed transaction in a crash. Use MySQL 8.0.30 or newer, or turn the binary log off.`,
        );
      return warnings;
    });
  }

  /** Returns the XA ids of this package's prepared transactions. A replica's list may lag, so its connection is closed. */
  prepared(onReplica?: () => void): Promise<string[]> {
    return this.#connected(async (ask, discard) => {
      if (await isReplica(ask)) {
        discard();
        onReplica?.();
      }
      return listPrepared(ask);
    });
  }

  /** Runs statements outside a transaction. */
  outside<Result>(act: (ask: Ask) => Promise<Result>): Promise<Result> {
    return this.#connected(act);
  }

  /** Returns the pool's default database; empty if it has none. */
  database(): Promise<string> {
    return this.#connected(async (ask) => (await ask("SELECT DATABASE()"))[0]![0] ?? "");
  }

  /** Returns whether the transaction's session is still connected, and uses another database or is hidden from this user. */
  isOfOtherDatabase({ lock }: Names): Promise<boolean> {
    return this.#connected(async (ask) => {
      const holder = async (): Promise<string | null> =>
        (await ask(`SELECT IS_USED_LOCK(${lock}) AS holder`))[0]![0]!;
      const session = await holder();
      if (session === null) return false;
      const [listed] = await ask(
        `SELECT (BINARY db <=> BINARY DATABASE()) + 0 AS is_here FROM information_schema.processlist WHERE id = ${Number(session)}`,
      );
      if (listed?.[0] === "1") return false;
      // A session that is ending loses its database or leaves the list while it still has its locks.
      await this.pause();
      return (await holder()) === session;
    });
  }

  /** Returns whether the transaction's session is executing a statement; false if the server cannot be asked. */
  isBusy({ lock }: Names): Promise<boolean> {
    const sql = `SELECT 1 FROM information_schema.processlist WHERE id = IS_USED_LOCK(${lock}) AND command <> 'Sleep'`;
    return this.#connected(async (ask) => (await ask(sql)).length > 0).catch(() => false);
  }

  /** Ends the session of a transaction that was never prepared, which rolls it back. */
  end(names: Names): Promise<void> {
    return this.#connected((ask) => this.#endSession(ask, names));
  }

  /** Ends the transaction's session, and then the transaction if it is prepared. Idempotent. */
  finish(names: Names, verb: "COMMIT" | "ROLLBACK"): Promise<void> {
    return this.#connected(async (ask) => {
      await this.#endSession(ask, names);
      if (await isReplica(ask))
        throw new Error(
          `${this.#name} is read-only. The ${verb.toLowerCase()} will be retried until the pool reaches the primary.`,
        );
      try {
        await ask(`XA ${verb} ${names.xid}`);
      } catch (error) {
        // MariaDB discards a prepared transaction without changes when its session ends.
        if (errorNumberOf(error) === errors.rolledBack) return;
        if (errorNumberOf(error) !== errors.unknownXid) throw error;
        // The server also reports an unknown id while another session still owns the transaction.
        if ((await listPrepared(ask)).includes(names.name)) throw this.#stillConnected();
      }
    });
  }

  /** The server would otherwise finish a disconnected client's query, and keep its locks and its prepared transaction. */
  async #endSession(ask: Ask, { lock }: Names): Promise<void> {
    for (let tries = 0; tries < 10; tries++) {
      const session = (await ask(`SELECT IS_USED_LOCK(${lock}) AS holder`))[0]![0];
      if (session !== null)
        await ask(`KILL CONNECTION ${Number(session)}`).catch((error: unknown) => {
          if (errorNumberOf(error) !== errors.noSuchThread) throw error;
        });
      // Also pauses after the lock is free: a closing session releases it before InnoDB hands over the prepared transaction.
      await this.pause();
      if (session === null) return;
    }
    throw this.#stillConnected();
  }

  #stillConnected(): Error {
    return new Error(`${this.#name} still has the session of an ended transaction. This will be retried.`);
  }
}

/** A replica accepts XA COMMIT and XA ROLLBACK. The primary then keeps its locks, and its own statement stops the replication. */
export async function isReplica(ask: Ask): Promise<boolean> {
  return isReadOnly((await ask(`SELECT ${readOnlyVariables}`))[0]!);
}

export async function listPrepared(ask: Ask): Promise<string[]> {
  const rows = await ask("XA RECOVER").catch((cause: unknown) => {
    // MySQL reports the missing privilege as a fatal error, and advises checking the data.
    if (errorNumberOf(cause) !== errors.resourceManager) throw cause;
    throw new OptionError(
      "The server refuses XA RECOVER. On MySQL 8 and later, run GRANT XA_RECOVER_ADMIN ON *.* for the pool's user.",
      { cause },
    );
  });
  return rows.filter(([format]) => Number(format) === formatId).map((row) => row[3]!);
}

function keepsPrepared(version: string): boolean {
  return numberOf(version) >= (/MariaDB/i.test(version) ? 10_005_002 : 5_007_007);
}

function numberOf(version: string): number {
  const [major = 0, minor = 0, patch = 0] = version.split(".").map((part) => Number.parseInt(part, 10));
  return major * 1e6 + minor * 1e3 + patch;
}
