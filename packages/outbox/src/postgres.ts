import { chooseOptions, OptionError } from "@coterie/host";
import { type OutboxOptions, outboxTable } from "./options.ts";
import { type Outbox, openOutbox, queryMs } from "./outbox.ts";
import { type Database, type Dialect, Layout, type Rows } from "./table.ts";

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
): Promise<PostgresOutbox> {
  const { table } = chooseOptions("openPostgresOutbox", options, outboxTable);
  // On a single client, the relay would read the rows of transactions that are not committed.
  if (!isPool(pool)) throw new OptionError("openPostgresOutbox needs a Pool of pg, not a single client.");
  const layout = new Layout(table, dialect);
  const lock = `SELECT pg_advisory_xact_lock(${lockClass}, hashtext('${table.split(".").at(-1)}'))`;
  const database: Database = {
    async query([sql, values], timeoutMs) {
      const config = { text: numbered(sql), values: [...values], query_timeout: timeoutMs };
      return ((await pool.query(config)) as Result).rows;
    },
    // The statements of one message are one transaction, which ends without waiting for this process. So a suspended relay
    // holds no lock, and poolers need no session. The last statement sees all that was committed before it got the lock.
    async write(sql, timeoutMs) {
      const settings = `SET TRANSACTION ISOLATION LEVEL READ COMMITTED; SET LOCAL statement_timeout = ${timeoutMs}`;
      const results = await pool.query({ text: `${settings}; ${lock}; ${sql}`, query_timeout: timeoutMs });
      return (results as readonly Result[]).at(-1)!.rows;
    },
    text: (value) => `convert_from(decode('${Buffer.from(value).toString("hex")}', 'hex'), 'UTF8')`,
  };
  // Even with IF NOT EXISTS, the statements need the right to create, and wait for all open transactions on the table.
  const [found] = await database.query(["SELECT to_regclass(?)::text AS name", [layout.name]], queryMs);
  if (found!.name === null) await database.write(layout.create, queryMs);
  return openOutbox(database, layout, async (client: PostgresClient, statement) => {
    if (typeof client?.query !== "function" || isPool(client))
      throw new OptionError(
        "The first argument must be the client of your transaction, from pool.connect().",
      );
    const [sql, values] = statement();
    await client.query(numbered(sql), [...values]);
  });
}
