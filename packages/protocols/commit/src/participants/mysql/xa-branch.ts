import { OptionError } from "@coterie/options";
import type { ConnectionQueue } from "../connection-queue.ts";
import { type DatabaseServer, ignore } from "../database-server.ts";
import type { DriverOptions } from "../driver-query.ts";
import { awaitEarlierCommits } from "../earlier-commits.ts";
import type { ParticipantHost } from "../participant.ts";
import type { Claim } from "../pool-observer.ts";
import {
  type Ask,
  errorNumberOf,
  isReadOnly,
  type MysqlConnection,
  readOnlyVariables,
  run,
} from "./mysql-pool.ts";
import { listPrepared } from "./xa-server.ts";
import { mayBelongTo, type Names, sessionLock } from "./xid.ts";

/** The statement was not sent, so the connection is still usable. */
class Refusal extends Error {}

/** One XA transaction, with the connection that it holds from its first query until it has ended. */
export class XaBranch {
  readonly names: Names;
  /** Undefined until the pool has provided a connection. */
  #connection: MysqlConnection | undefined;
  readonly #begun: Promise<MysqlConnection>;
  #released = false;
  /** Number of statements whose result is still pending. */
  #busy = 0;
  /** The session's counters of changed rows at the start. Undefined once a statement has certainly tried to write. */
  #countersAtStart: string | undefined;
  /** The connection does not respond, so the result of its last statement is unknown. */
  isLost = false;
  /** The first failed query. The server undoes only this statement, but the transaction must not be committed. */
  failure: unknown;
  /** A statement may have locked rows. */
  mayLock = false;
  /** The transaction has no changes, but stays open until the decision because its end would release its locks. */
  isHeld = false;
  /** Ends the wait of a plain read. */
  isAborted = false;
  /** Whether XA END was sent. */
  hasEnded = false;
  /** When XA PREPARE was sent. */
  preparedAt: number | undefined;
  /** Whether the server was already read-only at the start, as for an administrator's job. That is then no sign of a failover. */
  beganReadOnly = false;
  /** The session's database, which USE may have changed, also in an earlier transaction. */
  database: string | undefined;
  #latest: Promise<unknown> | undefined;
  readonly #pool: ConnectionQueue<MysqlConnection>;
  readonly #claim: Claim;

  constructor(pool: ConnectionQueue<MysqlConnection>, claim: Claim, names: Names, firstQuery: string) {
    this.#pool = pool;
    this.#claim = claim;
    claim.isBusy = () => this.#busy > 0;
    this.names = names;
    this.#begun = this.#begin(pool, firstQuery);
    this.#begun.catch(ignore);
  }

  async #begin(pool: ConnectionQueue<MysqlConnection>, firstQuery: string): Promise<MysqlConnection> {
    const connection = await pool.forTransaction(this.#claim);
    if (this.#released) {
      connection.release();
      throw new Error("The transaction has ended.");
    }
    this.#connection = connection;
    // mysql2 compiles and keeps a parser for each list of column names, so these must not contain the lock's name.
    const locks = `GET_LOCK(${this.names.lock}, 0) AS branch_lock, GET_LOCK(${sessionLock()}, 0) AS session_lock`;
    const [row] = await run(connection, `SELECT ${readOnlyVariables}, ${locks}, DATABASE()`);
    this.beganReadOnly = isReadOnly(row?.slice(0, -3) ?? []);
    this.database = row?.at(-1) ?? undefined;
    if (!writing.test(firstQuery)) this.#countersAtStart = String(await run(connection, counters));
    await run(connection, `XA START ${this.names.xid}`);
    this.#claim.session = this.names.lock;
    return connection;
  }

  /** Whether the server has received any statement. */
  get hasSession(): boolean {
    return this.#connection !== undefined;
  }

  get isUsable(): boolean {
    return this.#busy === 0 && !this.isLost && !this.#released;
  }

  /** Settles when the statements that the server is running have ended. */
  get running(): Promise<unknown> | undefined {
    return this.#busy > 0 && this.hasSession ? this.#latest : undefined;
  }

  async #use<Result>(act: (connection: MysqlConnection) => Promise<Result>): Promise<Result> {
    this.#busy++;
    try {
      const connection = await this.#begun;
      if (this.#released) throw new Error("The transaction has ended.");
      return await act(connection);
    } catch (error) {
      if (errorNumberOf(error) === undefined && !(error instanceof Refusal || error instanceof OptionError))
        this.isLost = true;
      throw error;
    } finally {
      this.#busy--;
    }
  }

  run(sql: string): Promise<(string | null)[][]> {
    return this.#use((connection) => run(connection, sql));
  }

  /** `before` runs when the earlier queries have ended. `switches`: the text has a USE statement. */
  async query(
    query: DriverOptions & { readonly sql: string },
    values: unknown,
    switches: boolean | undefined,
    before: (ask: Ask) => Promise<void>,
  ): Promise<[result: unknown, fields: unknown]> {
    try {
      const earlier = this.#latest;
      const sent = this.#use(async (connection) => {
        const own = (): MysqlConnection => {
          if (this.#released || this.isAborted) throw new Refusal("The transaction has ended.");
          return connection;
        };
        await earlier?.catch(ignore);
        await before((text) => run(own(), text));
        const result = await own().query(query, values);
        if (switches) this.database = (await run(own(), "SELECT DATABASE()"))[0]![0] ?? undefined;
        return result;
      });
      this.#latest = sent;
      const result = await sent;
      if (writing.test(query.sql)) this.#countersAtStart = undefined;
      return result;
    } catch (error) {
      this.failure ??= error;
      throw error;
    }
  }

  /** `XA RECOVER` lists the whole server. It takes no snapshot, so the transaction's first read still does. */
  async awaitEarlierCommits(
    server: DatabaseServer,
    host: ParticipantHost | undefined,
    ask: Ask,
    databases: readonly string[],
  ): Promise<void> {
    await awaitEarlierCommits(server, host, this.#claim, async () => {
      if (this.#released || this.isAborted) throw new Refusal("The transaction has ended.");
      const names = (await listPrepared(ask)).filter((name) => mayBelongTo(name, databases));
      return names.map((name) => ({ name, transaction: name.slice(name.indexOf(":") + 1) }));
    });
  }

  /** Asks the server, because a SELECT can call a function that writes. */
  async isReadOnly(): Promise<boolean> {
    return this.#countersAtStart !== undefined && this.#countersAtStart === String(await this.run(counters));
  }

  /** At this level, plain reads lock their rows too. */
  async isSerializable(): Promise<boolean> {
    return (await this.run(isolation)).some(([, level]) => level === "SERIALIZABLE");
  }

  /** Returns the connection to the pool. Call this only if its XA transaction has ended and its lock is released. */
  release(): void {
    if (!this.#released) this.#connection?.release();
    this.#pool.withdraw(this.#claim);
    this.#released = true;
  }

  close(): void {
    if (!this.#released) this.#connection?.destroy();
    this.#pool.withdraw(this.#claim);
    this.#released = true;
  }
}

const writing = /^\s*(?:INSERT|UPDATE|DELETE|REPLACE)\b/i;
/** The variable's name depends on the server's version. */
const isolation = "SHOW SESSION VARIABLES WHERE Variable_name IN ('transaction_isolation', 'tx_isolation')";
const counters =
  "SHOW SESSION STATUS WHERE Variable_name IN ('Handler_write', 'Handler_update', 'Handler_delete')";
