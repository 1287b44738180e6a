import { createHost } from "@coterie/host";
import { needs, temporaryFolder } from "@coterie/test-support";
import { postgresPrograms, sharedServers } from "@coterie/test-support/postgres-server";
import test, { type ExecutionContext } from "ava";
import { Client, Pool } from "pg";
import { transactionId } from "../../../src/core/transaction-id.ts";
import {
  createCoordinator,
  keyValues,
  type Participant,
  type PostgresPool,
  postgres,
} from "../../../src/index.ts";
import { type Break, brokenPool } from "../../support/broken-pool.ts";
import { diskHost } from "../../support/disk-host.ts";
import { pgbouncer, startPgbouncer } from "../../support/pgbouncer.ts";

/** Real servers may be slow on a busy machine. */
const patienceMs = 300_000;

let serial = 0;
const next = (): string => transactionId({ node: "a", log: "log", startedAt: 1_000, serial: serial++ });

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Retries until it succeeds, as a node does with `commit` and `abort`. */
async function retry(act: () => Promise<void>): Promise<void> {
  for (let tries = 1; ; tries++) {
    try {
      return await act();
    } catch (error) {
      if (tries === 20) throw error;
      await pause(100);
    }
  }
}

/** Runs one transaction as a node does, with a time limit. Resolves with whether it was committed. */
async function run(participant: Participant, id: string, text: string, end: "commit" | "abort" | "alone") {
  const abort = () => retry(() => participant.abort(id)).then(() => false);
  const worked = participant.perform(id, { text }).then(
    () => true,
    () => false,
  );
  if (!(await Promise.race([worked, pause(2_000)]))) return abort();
  if (end === "alone")
    return participant.commitAlone!(id).then(
      () => true,
      () => false,
    );
  try {
    await participant.prepare(id, []);
  } catch {
    return abort();
  }
  if (end === "abort") return abort();
  await retry(() => participant.commit(id));
  return true;
}

interface Case extends Break {
  readonly end?: "commit" | "abort" | "alone";
  readonly commits: boolean;
}

const cases: readonly Case[] = [
  { at: /^BEGIN/, arrives: true, commits: false },
  { at: /^BEGIN/, arrives: false, commits: false },
  { at: /^UPDATE/, arrives: true, commits: false },
  { at: /^UPDATE/, arrives: false, commits: false },
  { at: /PREPARE TRANSACTION/, arrives: true, commits: false },
  { at: /PREPARE TRANSACTION/, arrives: false, commits: false },
  { at: /^COMMIT PREPARED/, arrives: true, commits: true },
  { at: /^COMMIT PREPARED/, arrives: false, commits: true },
  // Other connections of the pool are broken too, also when the node starts.
  { at: /^(COMMIT PREPARED|SELECT 1$)/, arrives: false, times: 3, commits: true },
  // The pool has no other connection until the broken one is closed.
  { at: /PREPARE TRANSACTION/, arrives: true, max: 1, commits: false },
  { at: /^COMMIT/, arrives: true, max: 1, end: "alone", commits: true },
  { at: /^ROLLBACK PREPARED/, arrives: true, end: "abort", commits: false },
  { at: /^ROLLBACK PREPARED/, arrives: false, end: "abort", commits: false },
  { at: /^SELECT txid_current/, arrives: false, end: "alone", commits: false },
  { at: /^COMMIT/, arrives: true, end: "alone", commits: true },
  { at: /^COMMIT/, arrives: false, end: "alone", commits: false },
];

async function open(pool: PostgresPool): Promise<Participant> {
  const participant = postgres({ name: `west${serial++}`, pool });
  await retry(async () => void (await participant.recover(diskHost())));
  return participant;
}

let accounts: Pool | undefined;

/** All tests share one server, and each begins with a new table. */
async function withServer(t: ExecutionContext): Promise<{ pool: Pool }> {
  t.timeout(patienceMs);
  const [server] = await sharedServers();
  accounts ??= server.pool(80);
  await accounts.query("DROP TABLE IF EXISTS account");
  await accounts.query("CREATE TABLE account AS SELECT id, 100 AS money FROM generate_series(0, 99) AS id");
  return { pool: accounts };
}

const onPostgres = needs("PostgreSQL", postgresPrograms, test.serial);

onPostgres(
  "a connection that breaks at any query leaves no locks and no undecided transaction [slow]",
  async (t) => {
    const { pool } = await withServer(t);
    const check = async (one: Case, row: number): Promise<void> => {
      const name = `${one.at}, ${one.arrives ? "the answer" : "the query"} is lost`;
      const participant = await open(brokenPool(pool, one));
      const add = `UPDATE account SET money = money + 1 WHERE id = ${row}`;
      t.is(await run(participant, next(), add, one.end ?? "commit"), one.commits, name);
      // The row is free, and another transaction of the same participant can have it.
      t.true(await run(participant, next(), add, "commit"), name);
      const { rows } = await pool.query("SELECT money FROM account WHERE id = $1", [row]);
      t.is(rows[0].money, one.commits ? 102 : 101, name);
    };
    await Promise.all(cases.map(check));
    t.deepEqual((await pool.query("SELECT gid FROM pg_prepared_xacts")).rows, []);
  },
);

onPostgres("a transaction that the server prepares late is found and ended as decided [slow]", async (t) => {
  const { pool } = await withServer(t);
  const directory = temporaryFolder(t);
  await using host = await createHost({ id: "shop", listen: "tcp://127.0.0.1:*", directory });
  const west = postgres({ name: "west", pool });
  const other = keyValues({ name: "other" });
  await using coordinator = await createCoordinator(host, { participants: [west, other] });
  const { transaction } = await coordinator.transaction(async (tx) => {
    await tx.on(west).query("UPDATE account SET money = 1 WHERE id = 1");
    tx.on(other).put("x", 1);
  });
  const late = transaction.replace(/[^:]+$/, "zz");
  const client = await pool.connect();
  await client.query("BEGIN");
  await client.query("UPDATE account SET money = 2 WHERE id = 1");
  await client.query(`PREPARE TRANSACTION 'coterie:shop:west:${late}'`);
  client.release();
  while ((await pool.query("SELECT 1 FROM pg_prepared_xacts")).rows.length > 0) await pause(100);
  t.is((await pool.query("SELECT money FROM account WHERE id = 1")).rows[0].money, 1);
  t.deepEqual(coordinator.inDoubt(), []);
});

onPostgres("slow PREPARE TRANSACTION and COMMIT are waited for [slow]", async (t) => {
  const { pool } = await withServer(t);
  await pool.query(`CREATE FUNCTION slow() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(7); RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER checked AFTER UPDATE ON account DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION slow()`);
  const participant = await open(pool);
  const add = (row: number) => `UPDATE account SET money = 101 WHERE id = ${row}`;
  const committed = [run(participant, next(), add(1), "commit"), run(participant, next(), add(2), "alone")];
  t.deepEqual(await Promise.all(committed), [true, true]);
});

needs(
  "PgBouncer",
  postgresPrograms && pgbouncer,
  test.serial,
)("behind PgBouncer, an abandoned query keeps no lock", async (t) => {
  const { pool } = await withServer(t);
  const { pool: pooler, stop } = await startPgbouncer((await sharedServers())[0]);
  t.teardown(stop);
  const participant = await open(pooler);
  const id = next();
  await participant.perform(id, { text: "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE" });
  await participant.perform(id, { text: "UPDATE account SET money = 1 WHERE id = 1" });
  const slow = t.throwsAsync(participant.perform(id, { text: "SELECT pg_sleep(1000)" }));
  await pause(500);
  await participant.abort(id);
  await slow;
  t.true(await run(participant, next(), "UPDATE account SET money = 2 WHERE id = 1", "commit"));
  const { rows } = await pool.query("SELECT 1 FROM pg_stat_activity WHERE query LIKE '%pg_sleep(1000)'");
  t.deepEqual(rows, []);
});

onPostgres("queries that PostgreSQL cannot prepare are rejected", async (t) => {
  const { pool } = await withServer(t);
  const participant = await open(pool);
  const notifying = next();
  await participant.perform(notifying, { text: "UPDATE account SET money = 1 WHERE id = 1" });
  await participant.perform(notifying, { text: "SELECT pg_notify('orders', 'paid')" });
  await t.throwsAsync(participant.prepare(notifying, []), { message: /NOTIFY/ });
  await participant.abort(notifying);
  const ending = next();
  await participant.perform(ending, { text: "UPDATE account SET money = 1 WHERE id = 1" });
  const harmless = `SELECT '; COMMIT', E'\\'; END', $a$; END $a$ AS "; END"; -- ; END\n SELECT 2 AS last`;
  t.deepEqual(await participant.perform(ending, { text: harmless }), { rows: [{ last: 2 }], rowCount: 1 });
  for (const text of [
    "COMMIT",
    "/* so */ rollback",
    "PREPARE TRANSACTION 'x'",
    "SELECT ';'; COMMIT; SELECT 1",
  ])
    await t.throwsAsync(participant.perform(ending, { text }), { code: "COTERIE_OPTION" }, text);
  await participant.abort(ending);
  t.is((await pool.query("SELECT money FROM account WHERE id = 1")).rows[0].money, 100);
});

onPostgres("notifications without changes are sent on commit, and never after an abort", async (t) => {
  const { pool } = await withServer(t);
  await pool.query(
    "CREATE FUNCTION tell(text) RETURNS void LANGUAGE sql AS $$ SELECT pg_notify('orders', $1) $$",
  );
  const listener = await pool.connect();
  t.teardown(() => listener.release(true));
  const heard: unknown[] = [];
  listener.on("notification", ({ payload }) => heard.push(payload));
  await listener.query("LISTEN orders");
  const participant = await open(pool);
  for (const end of ["abort", "commit"] as const)
    for (const text of [
      `NOTIFY orders, '${end}'`,
      `SELECT pg_notify('orders', '${end}')`,
      `SELECT Tell('${end}')`,
    ])
      await run(participant, next(), text, end);
  while (heard.length < 3) await pause(10);
  t.deepEqual(heard, ["commit", "commit", "commit"]);
  const counting = next();
  await participant.perform(counting, {
    text: "SET LOCAL lock_timeout = 100; SELECT count(*) FROM account",
  });
  t.is(await participant.prepare(counting, []), "read-only");
});

onPostgres("weak durability settings are overridden or cause a warning", async (t) => {
  const { pool } = await withServer(t);
  await pool.query(`CREATE FUNCTION durable() RETURNS trigger LANGUAGE plpgsql AS
        $$ BEGIN ASSERT current_setting('synchronous_commit') <> 'off'; RETURN NULL; END $$;
      CREATE CONSTRAINT TRIGGER checked AFTER UPDATE ON account DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION durable()`);
  const warnings: string[] = [];
  const participant = postgres({ name: "weak", pool });
  await participant.recover({ ...diskHost(), warn: (text) => warnings.push(text) });
  t.regex(warnings.join("\n"), /^weak can lose .* fsync = on.*$/);
  const text = "SET LOCAL synchronous_commit = off; UPDATE account SET money = 1 WHERE id = 1";
  t.true(await run(participant, next(), text, "alone"));
});

onPostgres("a prepared transaction that the server has lost is reported as damage", async (t) => {
  const { pool } = await withServer(t);
  const directory = temporaryFolder(t);
  await using host = await createHost({ id: "shop", listen: "tcp://127.0.0.1:*", directory });
  const west = postgres({ name: "west", pool });
  const commit = west.commit.bind(west);
  west.commit = (id) => pool.query(`ROLLBACK PREPARED 'coterie:shop:west:${id}'`).then(() => commit(id));
  const other = keyValues({ name: "other" });
  await using coordinator = await createCoordinator(host, { participants: [west, other] });
  const damaged: string[] = [];
  coordinator.on("damage", ({ participant }) => damaged.push(participant));
  const outcome = await coordinator.transaction(async (tx) => {
    await tx.on(west).query("UPDATE account SET money = 1 WHERE id = 1");
    tx.on(other).put("x", 1);
  });
  t.like(outcome, { status: "committed", heuristic: [{ node: "shop", name: "west" }] });
  t.deepEqual(damaged, ["west"]);
});

onPostgres(
  "serialization failures on one row are retried without calling the work again [slow]",
  async (t) => {
    const { pool } = await withServer(t);
    const directory = temporaryFolder(t);
    await using host = await createHost({ id: "shop", listen: "tcp://127.0.0.1:*", directory });
    const west = postgres({ name: "west", pool });
    await using coordinator = await createCoordinator(host, { participants: [west], timeoutMs: patienceMs });
    let calls = 0;
    const increment = () =>
      coordinator.transaction(async (tx) => {
        calls++;
        await tx.on(west).query("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
        await tx.on(west).query("UPDATE account SET money = money + 1 WHERE id = 1");
      });
    await Promise.all(Array.from({ length: 20 }, increment));
    t.is((await pool.query("SELECT money FROM account WHERE id = 1")).rows[0].money, 120);
    t.is(calls, 20);
    t.log(`${coordinator.metrics().aborted_total} retries`);
  },
);

onPostgres(
  "an error that arrives together with the server's greeting does not end the process",
  async (t) => {
    const [server] = await sharedServers();
    class Interrupted extends Client {
      constructor() {
        super(server.address);
        this.once("connect", () => this.emit("error", new Error("The server is shutting down.")));
      }
    }
    const pool = new Pool({ Client: Interrupted });
    t.teardown(() => pool.end());
    await t.notThrowsAsync(open(pool));
  },
);

onPostgres("after a failover that lost the transaction, it counts as not committed [slow]", async (t) => {
  const { pool } = await withServer(t);
  const behind = brokenPool(pool, { at: /^COMMIT/, arrives: false });
  const participant = await open({
    connect: behind.connect,
    query: (text, values) => pool.query(text, text.includes("txid_status") ? [String(2 ** 40)] : values),
  });
  t.false(await run(participant, next(), "UPDATE account SET money = 1 WHERE id = 1", "alone"));
});

onPostgres("a transaction with SET LOCAL ROLE ends, and the connection keeps its own role", async (t) => {
  const { pool: admin } = await withServer(t);
  await admin.query(
    `CREATE ROLE "Tenant"; CREATE ROLE guest; CREATE ROLE app LOGIN IN ROLE "Tenant", guest; GRANT ALL ON account TO "Tenant"`,
  );
  const [server] = await sharedServers();
  const pool = new Pool({ ...server.address, user: "app", max: 1, idleTimeoutMillis: 0 });
  t.teardown(() => void pool.end());
  await pool.query("SET ROLE guest");
  const participant = await open(pool);
  const text = `SET LOCAL ROLE "Tenant"; UPDATE account SET money = money + 1 WHERE id = 1`;
  for (const end of ["commit", "abort"] as const) {
    await run(participant, next(), text, end);
    const recovered = next();
    await admin.query(
      `BEGIN; ${text}; PREPARE TRANSACTION 'coterie:${diskHost().id}:${participant.name}:${recovered}'`,
    );
    await participant[end](recovered);
  }
  t.deepEqual((await admin.query("SELECT money FROM account WHERE id = 1 FOR UPDATE NOWAIT")).rows, [
    { money: 102 },
  ]);
  t.deepEqual((await pool.query("SELECT current_user")).rows, [{ current_user: "guest" }]);
});

needs(
  "PostgreSQL",
  postgresPrograms,
  test.serial,
)("a write to a foreign table is refused, even within a block", async (t) => {
  const [server] = await sharedServers();
  const pool = server.pool();
  const { host, user } = server.address;
  await pool.query(`CREATE EXTENSION postgres_fdw; CREATE TABLE near (n int);
    CREATE SERVER own FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '${host}', dbname 'postgres');
    CREATE USER MAPPING FOR CURRENT_USER SERVER own OPTIONS (user '${user}');
    CREATE FOREIGN TABLE far (n int) SERVER own OPTIONS (table_name 'near')`);
  const participant = postgres({ name: "foreign", pool });
  await participant.recover({ ...diskHost(), warn() {} });
  const [reader, writer] = [next(), next()];
  await participant.perform(reader, { text: "SELECT * FROM far" });
  t.is(await participant.prepare(reader, []), "read-only");
  await participant.perform(writer, { text: "DO 'BEGIN INSERT INTO far VALUES (1); END'" });
  await t.throwsAsync(participant.prepare(writer, []), { message: /foreign table far/ });
  await participant.abort(writer);
  t.is((await pool.query("SELECT * FROM near")).rowCount, 0);
});
