import { chooseOptions, OptionError } from "@coterie/options";
import { isAdapter, type TransactionAdapter } from "./adapters.ts";
import type { Database, Dialect, Rows, Statement } from "./database.ts";
import { addBlockedIndex } from "./legacy/failed-rows.ts";
import { type OutboxOptions, outboxTable } from "./options.ts";
import { type Outbox, type OutboxWrites, openOutbox, queryMs } from "./outbox.ts";
import { Layout } from "./table.ts";

/** A client of `pg` on which the application has begun a transaction. */
export interface PostgresClient {
  query(text: string, values: unknown[]): Promise<unknown>;
}

/** A `Pool` of `pg`. */
export interface PostgresPool {
  readonly totalCount: number;
  query(config: { text: string; values?: unknown[]; query_timeout?: number }): Promise<unknown>;
}

export type PostgresOutbox = Outbox<PostgresClient, Promise<void>>;

/** What `openPostgresOutbox` resolves with. It also takes adapters and the definitions of jobs. */
export type OpenedPostgresOutbox = OutboxWrites<PostgresClient | TransactionAdapter, Promise<void>> &
  PostgresOutbox;

interface Result {
  readonly rows: Rows;
}

const dialect: Dialect = {
  now: "(extract(epoch FROM statement_timestamp()) * 1000)::bigint",
  idType: "BIGINT GENERATED ALWAYS AS IDENTITY PRIMARY KEY",
  bytesType: "BYTEA",
  random: "gen_random_uuid()::text",
};

/** The first half of the key of the advisory lock: "cote" in ASCII. */
const lockClass = 0x636f7465;

function numbered(sql: string): string {
  let number = 0;
  return sql.replaceAll("?", () => `$${++number}`);
}

function text(value: string): string {
  return `convert_from(decode('${Buffer.from(value).toString("hex")}', 'hex'), 'UTF8')`;
}

/** A pool with `binary` asks for binary results of statements that have parameters, and `pg` garbles large numbers in those. */
function inlined([sql, values]: Statement): string {
  let at = 0;
  return sql.replaceAll("?", () => {
    const value = values[at++];
    return typeof value === "string" ? text(value) : `(${Number(value)})`;
  });
}

/** The statistics of an outbox are often outdated, and would then suggest reading all rows to find the first few. */
const plans = "SET LOCAL enable_seqscan = off; SET LOCAL enable_bitmapscan = off; SET LOCAL jit = off";

const byteaType = 17;

/** Reads both forms that the setting `bytea_output` allows. */
function bytesOf(value: string): Buffer {
  if (value.startsWith("\\x")) return Buffer.from(value.slice(2), "hex");
  const unescaped = value.replace(/\\([0-7]{3}|\\)/g, (_, code: string) =>
    code === "\\" ? code : String.fromCharCode(Number.parseInt(code, 8)),
  );
  return Buffer.from(unescaped, "latin1");
}

/** Replaces the application's type parsers, which may return anything for a column. */
const types = { getTypeParser: (type: number) => (type === byteaType ? bytesOf : String) };

function isPool(given: unknown): boolean {
  return typeof (given as PostgresPool | undefined)?.totalCount === "number";
}

/**
 * Opens an outbox in PostgreSQL 13 or newer, and creates its table if there is none. Throws `OptionError`, `OutboxTableError`,
 * and the errors of `pg`.
 */
export async function openPostgresOutbox(
  pool: PostgresPool,
  options: OutboxOptions = {},
): Promise<OpenedPostgresOutbox> {
  const { table } = chooseOptions("openPostgresOutbox", options, outboxTable);
  // On a single client, the relay would read the rows of transactions that are not committed.
  if (!isPool(pool)) throw new OptionError("openPostgresOutbox needs a Pool of pg, not a single client.");
  const layout = new Layout(table, dialect);
  const lock = `SELECT pg_advisory_xact_lock(${lockClass}, hashtext('${table.split(".").at(-1)}'))`;
  const database: Database = {
    async query(statement, timeoutMs) {
      const config = { text: `${plans}; ${inlined(statement)}`, types, query_timeout: timeoutMs };
      return ((await pool.query(config)) as readonly Result[]).at(-1)!.rows;
    },
    // The statements of one message are one transaction, which ends without waiting for this process. So a suspended relay
    // holds no lock, and poolers need no session. The last statement sees all that was committed before it got the lock.
    async write(sql, timeoutMs) {
      const settings = `SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = ${timeoutMs}`;
      const config = { text: `${settings}; ${plans}; ${lock}; ${sql}`, types, query_timeout: timeoutMs };
      return ((await pool.query(config)) as readonly Result[]).at(-1)!.rows;
    },
    text,
  };
  // Even with IF NOT EXISTS, the statements need the right to create, and wait for all open transactions on the table.
  const lacks = async (name: string): Promise<boolean> =>
    (await database.query(["SELECT to_regclass(?)::text AS name", [name]], queryMs))[0]!.name === null;
  if (await lacks(layout.name)) await database.write(layout.create, queryMs);
  const outbox = await openOutbox(
    database,
    layout,
    async (client: PostgresClient | TransactionAdapter, write) => {
      if (!isAdapter(client) && (typeof client?.query !== "function" || isPool(client)))
        throw new OptionError(
          "The first argument must be the client of your transaction, from pool.connect(). Wrap the transaction of a library in fromDrizzle, fromKysely, fromKnex or fromPrisma.",
        );
      const { statement, checked } = write();
      if (checked) await checked;
      const [sql, values] = [numbered(statement[0]), [...statement[1]]];
      await (isAdapter(client) ? client.runStatement(sql, values) : client.query(sql, values));
    },
  );
  // The application's writes wait while this statement waits for its lock.
  if (await lacks(layout.name.replace(/"[^"]+"$/, `"${layout.blockedIndex}"`)))
    await addBlockedIndex(layout, (sql) => database.write(`SET LOCAL lock_timeout = 1000; ${sql}`, queryMs));
  return outbox;
}
