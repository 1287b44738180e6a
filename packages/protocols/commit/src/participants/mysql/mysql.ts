import type { Host } from "@coterie/node-kit";
import { chooseOptions, OptionError, type OptionTable } from "@coterie/options";
import { isNodeId, type NodeId } from "@coterie/ports";
import { getOrCreate } from "../../core/maps.ts";
import type { TransactionId } from "../../core/transaction-id.ts";
import { ConnectionQueue } from "../connection-queue.ts";
import { refuseConnectionString } from "../connection-string.ts";
import { ignore } from "../database-server.ts";
import { type DriverOptions, isDriverOperation, serveDriverQuery } from "../driver-query.ts";
import type { Participant, ParticipantHost, PreparedTransaction } from "../participant.ts";
import type { Claim } from "../pool-observer.ts";
import { isRemoteQuery, resultFor } from "../portable-query.ts";
import { checkQuery } from "../query.ts";
import { idsOf, RecoverySchedule } from "../recovery-schedule.ts";
import { accessOf } from "../statement-access.ts";
import { deploymentRule, type PeerBranches, type SharesDatabase } from "../takeover/takeover.ts";
import type { ReportsWaits, Spans, Waits, WaitsRequest } from "../waits.ts";
import { mysqlOptionsOf, plainMysqlResult } from "./as-mysql-pool.ts";
import { mysqlPeers, peersAmong, serverWithSpare } from "./mysql-peers.ts";
import type { Ask, MysqlCallbackPool, MysqlConnection, MysqlPool } from "./mysql-pool.ts";
import { type MysqlSession, mysqlSession } from "./mysql-session.ts";
import { mysqlView } from "./mysql-view.ts";
import { namedDatabases } from "./named-databases.ts";
import { TableEngines } from "./table-engines.ts";
import { XaBranch } from "./xa-branch.ts";
import { isReplica, type XaServer } from "./xa-server.ts";
import { databasePrefixOf, namesOf, prefixOf, sessionLock, taggedPrefixOf } from "./xid.ts";

export interface MysqlOptions {
  /** The participant's name on its node: 1 to 64 characters of `[A-Za-z0-9._-]`. Must never change for a database. */
  readonly name: string;
  /** A `Pool` of npm's `mysql2`, with promises or callbacks. Each transaction holds one connection until it has ended. */
  readonly pool: MysqlPool | MysqlCallbackPool;
  /**
   * With `termination: "replicated"`, lets this node finish the prepared transactions of failed nodes in this database. The name
   * must be the same on all nodes, and unique: a copy of the deployment needs another. Default: none.
   */
  readonly deployment?: string | undefined;
  /**
   * The tables with an engine such as MyISAM whose changes may outlast an abort. Any other such table makes the participant refuse
   * writes. Name a table of another database as `database.table`. Default: none.
   */
  readonly tablesWithoutRollback?: readonly string[] | undefined;
}

type InnerPool = Partial<MysqlCallbackPool & { config: { connectionLimit: number }; _connectionQueue: [] }>;

const table: OptionTable<MysqlOptions> = {
  name: { is: [isNodeId, "be 1 to 64 characters of [A-Za-z0-9._-]"] },
  pool: { is: [(pool) => typeof (pool as MysqlPool)?.getConnection === "function", "be a Pool of mysql2"] },
  deployment: deploymentRule,
  tablesWithoutRollback: {
    default: [],
    is: [
      (names) => Array.isArray(names) && names.every((one) => typeof one === "string"),
      "be a list of table names",
    ],
  },
};

/** A server can become a replica while a transaction is prepared. Asking costs a round trip, so a quick decision does not ask. */
const switchoverMsMin = 250;

/** Any statement on the session would replace what these read. `LAST_INSERT_ID()` lasts. */
const readsLastResult =
  /\b(?:(?:ROW_COUNT|FOUND_ROWS)\s*\(|(?:warning_count|error_count|DIAGNOSTICS|WARNINGS|ERRORS)\b(?<=(?:@@|session\.|local\.|(?:GET|CURRENT|SHOW|\))\s{1,9})\w+))/i;

/** Makes a MySQL or MariaDB database a participant. The server stores prepared transactions (`XA PREPARE`). */
export function mysql(options: MysqlOptions): Participant<MysqlSession> {
  refuseConnectionString("mysql", options);
  const { name, pool, deployment, tablesWithoutRollback } = chooseOptions("mysql", options, table);
  return new Mysql(
    name,
    "promise" in pool ? pool.promise() : pool,
    deployment,
    new TableEngines(name, tablesWithoutRollback),
  );
}

/** Has no `commitAlone`: if the result of a one-phase commit is lost, the server cannot report the outcome later. */
class Mysql implements Participant<MysqlSession>, ReportsWaits, SharesDatabase {
  readonly name: string;
  readonly deployment: string | undefined;
  readonly session: typeof mysqlSession = mysqlSession;
  readonly recoversAgain = true;
  readonly connections: ConnectionQueue<MysqlConnection>;
  readonly #branches: Map<TransactionId, XaBranch> = new Map();
  /** Includes the transactions whose queries were all refused here. The server does not know these, and may be read-only. */
  readonly #working: Set<TransactionId> = new Set();
  readonly #engines: TableEngines;
  #host: ParticipantHost | undefined;
  /** Both are empty until the server has named the database. */
  #database = "";
  #prefix = "";
  /** Whether the operator was told about transactions whose ids name no database. */
  #hasWarned = false;
  #server: XaServer | undefined;
  #schedule: RecoverySchedule | undefined;

  constructor(name: string, pool: MysqlPool, deployment: string | undefined, engines: TableEngines) {
    this.name = name;
    this.#engines = engines;
    this.deployment = deployment;
    // Each call of `promise()` returns another wrapper of the same pool. A wrapper of the user's is not shared.
    const inner = (pool as { pool?: InnerPool }).pool;
    this.connections = ConnectionQueue.of(
      inner?.promise?.().getConnection === pool.getConnection ? inner : pool,
      {
        size: inner?.config?.connectionLimit,
        queued: () => inner?._connectionQueue?.length,
        connect: () => pool.getConnection(),
        openView: mysqlView,
      },
    );
  }

  recover(host: ParticipantHost): Promise<readonly PreparedTransaction[]> {
    this.#host = host;
    this.#server ??= serverWithSpare(this.name, this.connections, host.clock);
    this.#schedule ??= new RecoverySchedule(host.clock);
    const server = this.#server;
    return this.#schedule.search(async (isFirst) => {
      const prefix = await this.#ownPrefix();
      const names = await server.prepared(() => this.#schedule!.sawReplica());
      if (isFirst) for (const warning of await server.inspect()) host.warn(warning);
      const refusal = await server.outside((ask) => this.#engines.refresh(ask, this.#database));
      // The start is not refused, so that prepared transactions can end.
      if (isFirst && refusal !== undefined) host.warn(refusal);
      const own = new Set([prefix, this.#untaggedPrefix]);
      const others = names.filter(
        (name) => ![...own, this.#serverPrefix].some((one) => name.startsWith(one)),
      );
      this.#schedule!.sawOthers(
        host,
        this.name,
        others.filter((name) => name.split(":")[1] === host.id),
      );
      const place = { node: host.id, participant: this.name, database: this.#database };
      this.#schedule!.sawPeers(host, this.name, peersAmong(others, place));
      return [...[...own].flatMap((one) => idsOf(names, one)), ...(await this.#withoutDatabase(names, host))];
    });
  }

  peerBranches(host: Pick<Host, "id" | "clock">, voters: () => readonly NodeId[]): PeerBranches {
    return mysqlPeers(host, this.name, this.connections, voters);
  }

  /** `XA RECOVER` lists the whole server, where another deployment may use the same node id and participant name. */
  async #ownPrefix(): Promise<string> {
    if (this.#prefix !== "") return this.#prefix;
    this.#database = await this.#server!.database();
    this.#prefix = taggedPrefixOf(this.#host!.id, this.name, this.#database);
    return this.#prefix;
  }

  get #untaggedPrefix(): string {
    return databasePrefixOf(this.#host!.id, this.name, this.#database);
  }

  get #serverPrefix(): string {
    return prefixOf(this.#host!.id, this.name);
  }

  /** Prepared transactions may have stored ids that name no database. Only a session that is still connected shows it. */
  async #withoutDatabase(names: readonly string[], host: ParticipantHost): Promise<TransactionId[]> {
    const server = this.#server!;
    const candidates = new Set<TransactionId>();
    for (const id of idsOf(names, this.#serverPrefix))
      if (!(await server.isOfOtherDatabase(namesOf(this.#serverPrefix, id)))) candidates.add(id);
    if (candidates.size === 0) return [];
    // A transaction that has ended in the meantime has no session either.
    const found = idsOf(await server.prepared(), this.#serverPrefix).filter((id) => candidates.has(id));
    if (found.length > 0 && !this.#hasWarned) {
      this.#hasWarned = true;
      host.warn(
        `${this.name} has found prepared transactions whose ids name no database, such as ${found[0]}. If they stay in doubt, they may belong to another database on the same server. Check this before you call decide.`,
      );
    }
    return found;
  }

  async perform(
    id: TransactionId,
    operation: unknown,
    spans: Spans = () => false,
    admitted?: Promise<void>,
  ): Promise<unknown> {
    const claim: Claim = { id, participant: this, spans, admitted };
    this.#working.add(id);
    if (isDriverOperation(operation))
      return serveDriverQuery(operation, async (query) =>
        plainMysqlResult(await this.#query(claim, query, mysqlOptionsOf(query.options))),
      );
    const results = await this.#query(claim, operation);
    const [result] = isRemoteQuery(operation) ? plainMysqlResult(results) : results;
    if (Array.isArray(result)) return resultFor(operation, { rows: result, rowCount: result.length });
    const { affectedRows, insertId } = result as { affectedRows: number; insertId: number | string };
    return { rows: [], rowCount: affectedRows, insertId };
  }

  #query(claim: Claim, operation: unknown, options?: DriverOptions): Promise<unknown[]> {
    const { text, values } = checkQuery(operation);
    if (/^\s*XA\s/i.test(text))
      throw new OptionError("A query must not be an XA statement. The participant sends these itself.");
    this.#schedule!.began();
    const { id } = claim;
    const begin = (): XaBranch => new XaBranch(this.connections, claim, namesOf(this.#prefix, id), text);
    const branch = getOrCreate(this.#branches, id, begin);
    const { readsPlainly, mayLock, mayWrite } = accessOf(text, "mysql");
    const spans = claim.spans();
    branch.mayLock ||= mayLock;
    const server = this.#server!;
    const outside: Ask = (sql) => server.outside((ask) => ask(sql));
    const named = namedDatabases(text, values);
    return branch.query({ ...options, sql: text }, values, named.switches, async (own) => {
      const ask = readsLastResult.test(text) ? outside : own;
      const statement = { ...named, text, current: branch.database ?? this.#database };
      if (mayWrite || (mayLock && (await this.#engines.callsStoredFunction(outside, statement))))
        await this.#engines.check(ask, outside, statement);
      if (spans && (readsPlainly || (mayLock && (await this.#engines.readsIndirectly(outside, statement)))))
        await branch.awaitEarlierCommits(
          server,
          this.#host,
          ask,
          await this.#engines.reached(outside, statement),
        );
    });
  }

  reportWaits(request: WaitsRequest): Promise<Waits> {
    return this.connections.observer.report(this.#host!, this, request);
  }

  async prepare(id: TransactionId): Promise<"yes" | "read-only"> {
    const branch = this.#branches.get(id);
    if (branch?.failure !== undefined) throw branch.failure;
    if (!branch?.isUsable) throw new Error(`The connection to ${this.name} was lost.`);
    const server = this.#server!;
    const { xid } = branch.names;
    const isReadOnly = await server.within(branch.isReadOnly());
    // The next holder of a lock must find the transaction prepared in its other databases.
    branch.isHeld = isReadOnly && (branch.mayLock || (await server.within(branch.isSerializable())));
    if (branch.isHeld) return "yes";
    branch.hasEnded = true;
    await server.within(branch.run(`XA END ${xid}`));
    const last = isReadOnly ? `XA COMMIT ${xid} ONE PHASE` : `XA PREPARE ${xid}`;
    if (!isReadOnly) branch.preparedAt = this.#host!.clock.now();
    await server.whileBusy(branch.run(last), () => server.isBusy(branch.names));
    if (!isReadOnly) return "yes";
    await this.#release(id, branch);
    return "read-only";
  }

  commit(id: TransactionId): Promise<void> {
    return this.#finish(id, this.#branches.get(id)?.isHeld ? "ROLLBACK" : "COMMIT");
  }

  abort(id: TransactionId): Promise<void> {
    return this.#finish(id, "ROLLBACK");
  }

  /** Ends a transaction on its own connection if possible, so that an exhausted pool does not block it. */
  async #finish(id: TransactionId, verb: "COMMIT" | "ROLLBACK"): Promise<void> {
    const branch = this.#branches.get(id);
    if (branch === undefined && verb === "ROLLBACK" && this.#working.delete(id)) return;
    if (branch !== undefined) branch.isAborted = true;
    if (branch?.running) await this.#server!.allowToEnd(branch.running);
    if (branch?.isUsable && (await this.#finishOnOwnConnection(branch, verb)))
      return this.#release(id, branch);
    branch?.close();
    if (branch === undefined || branch.hasSession) {
      this.#schedule!.searchSoon();
      if (branch !== undefined && branch.preparedAt === undefined) await this.#server!.end(branch.names);
      else await this.#server!.finish(namesOf(await this.#ownPrefix(), id), verb);
      for (const stored of branch === undefined ? [this.#untaggedPrefix, this.#serverPrefix] : [])
        await this.#server!.finish(namesOf(stored, id), verb);
    }
    this.#forget(id);
  }

  async #finishOnOwnConnection(branch: XaBranch, verb: "COMMIT" | "ROLLBACK"): Promise<boolean> {
    const server = this.#server!;
    const { xid } = branch.names;
    const now = this.#host!.clock.now();
    try {
      const hasWaited = now - (branch.preparedAt ?? now) >= switchoverMsMin;
      const mayBeDemoted = hasWaited && !branch.beganReadOnly;
      if (mayBeDemoted && (await isReplica((sql) => server.within(branch.run(sql))))) return false;
      // XA END fails after a deadlock, but XA ROLLBACK is still needed.
      if (!branch.hasEnded) await server.within(branch.run(`XA END ${xid}`).catch(ignore));
      await server.whileBusy(branch.run(`XA ${verb} ${xid}`), () => server.isBusy(branch.names));
      return true;
    } catch {
      return false;
    }
  }

  async #release(id: TransactionId, branch: XaBranch): Promise<void> {
    await this.#server!.within(
      branch.run(`DO RELEASE_LOCK(${branch.names.lock}), RELEASE_LOCK(${sessionLock()})`),
    ).then(
      () => branch.release(),
      () => branch.close(),
    );
    this.#forget(id);
  }

  disconnect(id: TransactionId): void {
    this.#branches.get(id)?.close();
  }

  #forget(id: TransactionId): void {
    this.#branches.delete(id);
    this.#working.delete(id);
    this.#schedule!.ended(id);
  }
}
