import { OptionError } from "@coterie/options";
import type { ConnectionQueue } from "../connection-queue.ts";
import { ignore } from "../database-server.ts";
import type { DriverQuery } from "../driver-query.ts";
import { awaitEarlierCommits } from "../earlier-commits.ts";
import type { ParticipantHost } from "../participant.ts";
import type { Claim } from "../pool-observer.ts";
import { accessOf } from "../statement-access.ts";
import { resourceOf } from "../waits.ts";
import type { Ask } from "./finish-prepared.ts";
import {
  keepsSnapshot,
  mayRepeat,
  type SimpleStatement,
  simpleStatementOf,
  skipsLocked,
  type TableKeys,
} from "./keyed-statements.ts";
import { LocalSettings } from "./local-settings.ts";
import type { PostgresClient, PostgresResult } from "./postgres-pool.ts";
import { type Backend, isServerError, type Mark, type Server } from "./server.ts";
import { statementsOf } from "./setting-changes.ts";

const preparedQuery = `SELECT string_agg(gid, ' ') AS gids, current_setting('transaction_isolation') AS level
  FROM pg_prepared_xacts WHERE database = current_database() AND gid LIKE 'coterie:%'`;

/** The query was not sent, so the connection is still usable. */
class Refusal extends Error {}

/** The server session of each connection; undefined behind a pooler that uses a different session for each transaction. */
const backends: WeakMap<PostgresClient, Backend | undefined> = new WeakMap();

/** The connection that a transaction holds from its first query until it has ended. */
export class Connection {
  /** Undefined until the pool has provided a client. */
  #client: PostgresClient | undefined;
  readonly #begun: Promise<PostgresClient>;
  #released = false;
  /** Number of queries whose result is still pending. */
  #busy = 0;
  /** Resolves when the latest query has ended. Queries wait here, because `pg` has deprecated its own queue. */
  #lastQuery: Promise<void> | undefined;
  /** The connection does not respond, so the result of its last query is unknown. */
  isLost = false;
  /** The coordinator has closed, so no caller waits for the outcome. */
  isDisconnected = false;
  /** A statement such as NOTIFY or CALL has run. PostgreSQL does not show whether a notification is pending. */
  mayNotify = false;
  /** An INSERT, UPDATE, DELETE or MERGE has reported at least one row. */
  reportedRows = false;
  /** Names of the functions that the queries may have called. */
  readonly called: Set<string> = new Set();
  /** The transaction has no changes, but stays open until the decision because COMMIT would release its locks or send its notifications. */
  isHeld = false;
  /** Ends the wait of a plain read. */
  isAborted = false;
  /** Undefined until the transaction is prepared. */
  mark: Mark | undefined;
  /** PREPARE TRANSACTION was sent: the server may have prepared the transaction, or may still do so. */
  prepareSent = false;
  /** Undefined until the transaction has begun. */
  backend: Backend | undefined;
  readonly #keys: TableKeys;
  readonly #pool: ConnectionQueue<PostgresClient>;
  readonly #claim: Claim;
  readonly #localSettings: LocalSettings = new LocalSettings();
  /** The queries so far, while they can be repeated. The transaction can then begin again unnoticed. */
  #preamble: [text: string, values?: unknown[] | undefined][] | undefined = [];
  /** LOCK TABLE has ended the preamble, and no query has used rows yet. */
  #hasOnlyLocked = false;

  constructor(pool: ConnectionQueue<PostgresClient>, claim: Claim, prefix: string, keys: TableKeys) {
    this.#keys = keys;
    this.#pool = pool;
    this.#claim = claim;
    claim.isBusy = () => this.isBusy;
    this.#begun = this.#begin(prefix);
    this.#begun.catch(ignore);
  }

  async #begin(prefix: string): Promise<PostgresClient> {
    const { id } = this.#claim;
    const client = await this.#pool.forTransaction(this.#claim);
    if (this.#released) {
      client.release();
      throw new Error("The transaction has ended.");
    }
    this.#client = client;
    // A connection that breaks between two queries emits an event, which would end the process if unhandled.
    client.on("error", ignore);
    if (!backends.has(client)) backends.set(client, await backendOf(client));
    const backend = backends.get(client);
    await client.query("BEGIN");
    if (backend !== undefined) this.backend = backend;
    else {
      // The transaction may have several participants on one server, which keeps 63 characters of the name.
      const owner = resourceOf(prefix).toString(36);
      const applicationName = `coterie ${id.slice(-47)} ${owner}`.replace(/[^\w.: -]/g, "");
      // Not set with a SELECT, because SET TRANSACTION must come before any query.
      const label = `SET LOCAL application_name = '${applicationName}'`;
      await client.query(label);
      this.#preamble!.push([label]);
      this.backend = { pid: null, startedAt: null, applicationName };
    }
    this.#claim.session = this.backend.applicationName ?? String(this.backend.pid);
    return client;
  }

  get isBusy(): boolean {
    return this.#busy > 0;
  }

  /** Resolves when the queries that the server is running have ended. */
  get running(): Promise<void> | undefined {
    return this.isBusy && this.#client ? this.#lastQuery : undefined;
  }

  /** Sends one of the participant's own statements. */
  query(text: string, values?: unknown[]): Promise<PostgresResult> {
    return this.#inTurn((client) => client.query(text, values));
  }

  /** Sends a query of the user. `spans`: the transaction has used another participant. */
  perform(
    server: Server,
    host: ParticipantHost | undefined,
    { text, values, options, inner }: DriverQuery,
    spans: boolean,
  ): Promise<PostgresResult> {
    const statements = statementsOf(text, values);
    const changes = statements.flatMap((one) => one.changes);
    const access = spans ? accessOf(text, "postgres") : undefined;
    // Even a statement that writes or locks does not see the rows that a prepared transaction adds to its WHERE.
    const mayMiss = access?.readsPlainly || (access?.mayLock && !skipsLocked(text));
    const sets = statements.some(({ canRepeat }) => canRepeat);
    return this.#inTurn(async (client) => {
      const ask: Ask = (own, given) => {
        this.#refuseIfEnded();
        return client.query(own, given);
      };
      const askAndRecord: Ask = (own, given) => {
        this.#preamble?.push([own, given]);
        return ask(own, given);
      };
      await this.#localSettings.before(askAndRecord, inner, changes);
      const keyed = mayMiss && !access!.readsPlainly ? await this.#asKeyed(text, host, ask) : undefined;
      if (mayMiss && !keyed) await this.#awaitEarlierCommits(server, host, ask, sets);
      const copied = values && [...values];
      const others = statements.filter(({ canRepeat }) => !canRepeat);
      // No query may precede the choice of an isolation level.
      if (others.some(({ locksTable }) => !locksTable) && !(sets && /\bISOLATION\b/i.test(text)))
        await this.#localSettings.watch(ask, text, values, changes);
      if (others.length === 0) this.#preamble?.push([text, copied]);
      else {
        const isUnused = this.#preamble !== undefined || this.#hasOnlyLocked;
        this.#hasOnlyLocked = isUnused && others.every(({ locksTable }) => locksTable);
        this.#preamble = undefined;
      }
      // `pg` also accepts an object. `PostgresClient` does not require that, because only `asPgPool` needs it.
      const send = (): Promise<PostgresResult> =>
        ask(options === undefined ? text : ({ ...options, text } as unknown as string), copied);
      const result = await send();
      if (!keyed || !(await mayRepeat(keyed, result, ask))) return result;
      // A prepared transaction may add the row.
      await this.#awaitEarlierCommits(server, host, ask, false);
      return send();
    });
  }

  /** Returns the statement if it depends only on the row with one key, and takes no snapshot that later statements would use. */
  async #asKeyed(
    text: string,
    host: ParticipantHost | undefined,
    ask: Ask,
  ): Promise<SimpleStatement | undefined> {
    const statement = simpleStatementOf(text);
    if (statement === undefined || this.#hasOnlyLocked) return undefined;
    if (this.#preamble?.some(([earlier]) => keepsSnapshot.test(earlier))) return undefined;
    const isFirst = this.#preamble !== undefined;
    return (await this.#keys.cover(statement, isFirst, ask, host?.clock.now() ?? 0)) ? statement : undefined;
  }

  #refuseIfEnded(): void {
    if (this.#released || this.isAborted) throw new Refusal("The transaction has ended.");
  }

  async #awaitEarlierCommits(
    server: Server,
    host: ParticipantHost | undefined,
    ask: Ask,
    sets: boolean,
  ): Promise<void> {
    // The list would take the snapshot, and beginning again would release the table's lock. So another connection asks.
    const isOutside =
      this.#hasOnlyLocked &&
      (sets || keepsSnapshot.test((await ask("SHOW transaction_isolation")).rows[0].transaction_isolation));
    let level = "";
    await awaitEarlierCommits(server, host, this.#claim, async () => {
      this.#refuseIfEnded();
      const [row] = (await (isOutside ? server.ask(preparedQuery) : ask(preparedQuery))).rows;
      level = row.level;
      const names: string[] = row.gids?.split(" ") ?? [];
      return names.map((name) => ({ name, transaction: name.split(":").slice(3).join(":") }));
    });
    // Even without a wait, a branch can commit between the snapshot and the list. A text that `sets` may choose the level,
    // which no query must precede.
    if (this.#preamble === undefined || !(sets || keepsSnapshot.test(level))) return;
    for (const [text, values] of [["ROLLBACK; BEGIN"], ...this.#preamble] as const) await ask(text, values);
  }

  async #inTurn(act: (client: PostgresClient) => Promise<PostgresResult>): Promise<PostgresResult> {
    const before = this.isBusy ? this.#lastQuery : undefined;
    const ended = Promise.withResolvers<void>();
    this.#lastQuery = ended.promise;
    this.#busy++;
    try {
      const client = await this.#begun;
      if (before !== undefined) {
        await before;
        if (this.#released) throw new Error("The transaction has ended.");
      }
      return await act(client);
    } catch (error) {
      if (!isServerError(error) && !(error instanceof Refusal || error instanceof OptionError))
        this.isLost = true;
      throw error;
    } finally {
      this.#busy--;
      ended.resolve();
    }
  }

  disconnect(): void {
    this.isDisconnected = true;
    this.isLost = true;
    this.release();
  }

  /** Returns the connection to the pool, or closes it if it is lost or busy. */
  release(): void {
    if (this.#released) return;
    this.#released = true;
    this.#pool.withdraw(this.#claim);
    this.isLost ||= this.isBusy;
    this.#client?.release(this.isLost);
    if (!this.isLost) this.#client?.off("error", ignore);
  }
}

async function backendOf(client: PostgresClient): Promise<Backend | undefined> {
  const { rows } = await client.query(
    "SELECT pid, extract(epoch FROM backend_start)::text AS started FROM pg_stat_activity WHERE pid = pg_backend_pid()",
  );
  const pid = Number(rows[0]?.pid);
  return pid === client.processID ? { pid, startedAt: rows[0].started, applicationName: null } : undefined;
}
