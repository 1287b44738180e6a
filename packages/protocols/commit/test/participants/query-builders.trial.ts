// These tests run one after another, because they share two servers.
import { execFile } from "node:child_process";
import { mkdtemp } from "node:fs/promises";
import { join } from "node:path";
import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect, promisify } from "node:util";
import { createHost } from "@coterie/host";
import { needs } from "@coterie/test-support";
import { PostgresServer, postgresPrograms } from "@coterie/test-support/postgres-server";
import test from "ava";
import knex from "knex";
import { createPool, type Pool as MysqlPool } from "mysql2/promise";
import { Pool } from "pg";
import {
  asMysqlPool,
  asPgPool,
  type Coordinator,
  createCoordinator,
  mysql,
  mysqlSession,
  postgres,
  postgresSession,
  type Transaction,
  type TransactionOptions,
  via,
} from "../../src/index.ts";
import { hasMariadb, MariadbServer } from "../support/mariadb-server.ts";
import { type Dialect, itemTables, libraries } from "../support/query-builders.ts";
import { runExample } from "../support/run-example.ts";

// In UTC, a date that is parsed in the wrong time zone would look right.
process.env.TZ = "Asia/Kolkata";

const hasServers = hasMariadb && postgresPrograms !== undefined;
const onServers = needs("PostgreSQL and MariaDB", hasServers, test.serial);
const dialects = ["pg", "mysql2"] as const;
const stack = new AsyncDisposableStack();
let pools: { pg: Pool; mysql2: MysqlPool };
let urls: { WEST_URL: string; EAST_URL: string };
let folder: string;
let coordinator: Coordinator;

const participants = () => [
  postgres({ name: "west", pool: pools.pg }),
  mysql({ name: "east", pool: pools.mysql2 }),
];
const rows = (dialect: Dialect, text: string) =>
  pools[dialect].query(text).then((result) => result.rows ?? result[0]);
const totals = () =>
  Promise.all(
    dialects.map(async (dialect) =>
      Number((await rows(dialect, "SELECT sum(money) AS n FROM account"))[0].n),
    ),
  );
const prepared = async () =>
  (await rows("pg", "SELECT gid FROM pg_prepared_xacts")).length +
  (await rows("mysql2", "XA RECOVER")).length;
const run = <Result>(work: (tx: Transaction) => Promise<Result>, options?: TransactionOptions) =>
  coordinator.transaction(work, { timeoutMs: 60_000, ...options });
const poolOf = (tx: Transaction, dialect: Dialect, node: string) =>
  dialect === "pg"
    ? asPgPool(tx.on({ node, name: "west", session: postgresSession }))
    : asMysqlPool(tx.on({ node, name: "east", session: mysqlSession }));

test.before(async () => {
  if (!hasServers) return;
  const west = stack.use(await PostgresServer.create());
  const east = stack.use(await MariadbServer.create());
  folder = east.folder;
  pools = { pg: west.pool(), mysql2: east.pool({ supportBigNumbers: true, timezone: "-03:00" }) };
  urls = {
    WEST_URL: `postgres://coterie@/postgres?host=${west.folder}`,
    EAST_URL: `mysql://root@localhost/test?socketPath=${east.address.socketPath}`,
  };
  await rows("pg", "ALTER SYSTEM SET deadlock_timeout = '50ms'");
  await rows("pg", "SELECT pg_reload_conf()");
  await rows("mysql2", "CREATE PROCEDURE two() SELECT 2 AS n");
  for (const dialect of dialects) {
    await rows(dialect, "CREATE TABLE account (id int PRIMARY KEY, money int NOT NULL CHECK (money >= 0))");
    await rows(dialect, "INSERT INTO account VALUES (1, 50), (2, 50)");
    await rows(dialect, itemTables[dialect]);
  }
  const open = async (id: string) =>
    stack.use(await createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(folder, id) }));
  const [remote, local] = [await open("remote"), await open("local")];
  local.transport.connect(remote.id, remote.transport.address);
  remote.transport.connect(local.id, local.transport.address);
  stack.use(await createCoordinator(remote, { participants: participants() }));
  coordinator = stack.use(await createCoordinator(local, { participants: participants() }));
});
test.beforeEach(async () => {
  for (const dialect of dialects) await rows(dialect, "UPDATE account SET money = 50");
});
test.after.always(() => stack.disposeAsync());

for (const [name, open] of Object.entries(libraries)) {
  onServers(`${name}: the manual's example moves money`, async (t) => {
    t.is(await runExample("docs/query-builders.md", urls, `with-${name}.ts`), "committed");
    t.deepEqual(await totals(), [70, 130]);
  });

  onServers(`${name}: a MySQL stream is refused`, async (t) => {
    const outcome = await run((tx) =>
      Array.fromAsync(open("mysql2", poolOf(tx, "mysql2", "local")).stream()),
    );
    t.regex(outcome.error.message, /cannot stream/);
  });

  for (const node of ["local", "remote"]) {
    const on = (tx: Transaction, dialect: Dialect) => open(dialect, poolOf(tx, dialect, node));
    const move = async (tx: Transaction) => {
      await on(tx, "pg").add(1, -30);
      await on(tx, "mysql2").add(1, 30);
    };

    onServers(`${name}, ${node}: both databases roll back or commit`, async (t) => {
      t.like(await run((tx) => move(tx).then(() => Promise.reject(new Error("No.")))), { reason: "thrown" });
      t.deepEqual(await totals(), [100, 100]);
      t.like(await run(move), { status: "committed" });
      t.deepEqual(await totals(), [70, 130]);
    });

    onServers(`${name}, ${node}: a serialization failure is retried`, async (t) => {
      let calls = 0;
      const work = async (tx: Transaction) => {
        await on(tx, "pg").raw("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE");
        await on(tx, "pg").raw("SELECT * FROM account");
        if (++calls === 1) await rows("pg", "UPDATE account SET money = 60");
        await move(tx);
      };
      t.like(await run(work, { attemptsMax: 3 }), { status: "committed" });
      t.deepEqual([calls, await totals()], [2, [90, 130]]);
    });

    for (const dialect of dialects) {
      const title = `${name}, ${node}, ${dialect}`;

      onServers(`${title}: results equal those on the real pool`, async (t) => {
        const empty = () => rows(dialect, `TRUNCATE item ${dialect === "pg" ? "RESTART IDENTITY" : ""}`);
        await empty();
        const expected = await open(dialect, dialect === "pg" ? pools.pg : pools.mysql2.pool).sample();
        t.regex(
          inspect(expected, { depth: 9 }),
          /2024-03-09T22:30:00.123Z.*1152921504606846977.*<Buffer 00 ff 27>/s,
        );
        await empty();
        const outcome = await run((tx) => on(tx, dialect).sample());
        t.deepEqual(outcome.error ?? outcome.result, expected);
      });

      onServers(`${title}: a deadlock is retried, by a replay or by another call`, async (t) => {
        for (const options of [{}, { attemptsMax: 9 }]) {
          const locked = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
          let calls = 0;
          const cross = (own: number) =>
            run(async (tx) => {
              calls++;
              const db = on(tx, dialect);
              await db.raw("SELECT id FROM account WHERE id = 1");
              await db.add(1 + own, 1);
              locked[own]!.resolve();
              await locked[1 - own]!.promise;
              await db.add(2 - own, 1);
            }, options);
          t.like(await Promise.all([cross(0), cross(1)]), [{ status: "committed" }, { status: "committed" }]);
          t.is(calls > 2, "attemptsMax" in options);
        }
        t.is((await totals())[dialects.indexOf(dialect)], 108);
      });

      onServers(`${title}: a caught failure, transaction() or COMMIT aborts everything`, async (t) => {
        for (const [act, message] of [
          [(db) => db.add(2, -99), /constraint/i],
          [(db) => db.nested(), /its own transaction/],
          [(db) => db.raw("COMMIT"), /must not end/],
        ]) {
          const outcome = await run((tx) =>
            move(tx).then(() => t.throwsAsync(async () => act(on(tx, dialect)))),
          );
          t.like(outcome, { status: "aborted", reason: "refused" });
          t.regex(outcome.error.message, message);
          t.deepEqual(await totals(), [100, 100]);
        }
      });

      onServers(`${title}: statements that are not awaited join, or abort everything`, async (t) => {
        for (const options of [{}, { attemptsMax: 1 }])
          for (const last of [5, -999]) {
            const outcome = await run(async (tx) => {
              await on(tx, dialect === "pg" ? "mysql2" : "pg").add(1, 10);
              const db = on(tx, dialect);
              db.add(1, 5)
                .then(() => db.add(2, last))
                .catch(() => {});
            }, options);
            t.regex(outcome.error?.message ?? outcome.status, last > 0 ? /^committed$/ : /constraint/i);
          }
        t.deepEqual(await totals(), [120, 120]);
      });

      onServers(`${title}: a statement after the end fails`, async (t) => {
        const { result: db } = await run((tx) => move(tx).then(() => on(tx, dialect)));
        const error = await t.throwsAsync(db.add(1, 5));
        t.like(error.cause ?? error, { code: "COMMIT_ENDED" });
        await t.throwsAsync(async () => db.nested());
        t.deepEqual(await totals(), [70, 130]);
      });
    }
  }
}

for (const dialect of dialects)
  onServers(`${dialect}: a statement that has timed out in Knex is not committed`, async (t) => {
    const blocker = await (dialect === "pg" ? pools.pg.connect() : pools.mysql2.getConnection());
    await blocker.query("BEGIN");
    await blocker.query("SELECT * FROM account FOR UPDATE");
    const outcome = await run(async (tx) => {
      const db = knex({ client: dialect, connectionPool: poolOf(tx, dialect, "local") });
      await t.throwsAsync(async () => db("account").update({ money: 0 }).timeout(10));
      await blocker.query("ROLLBACK");
      blocker.release();
    });
    t.regex(outcome.error.message, /abandoned/);
    t.deepEqual(await totals(), [100, 100]);
  });

onServers("a connection that stays checked out aborts, also behind a gateway and in a replay", async (t) => {
  await rows("pg", "CREATE SEQUENCE attempt");
  const conflictOnce =
    "DO $$ BEGIN IF nextval('attempt') = 1 THEN RAISE serialization_failure; END IF; END $$";
  for (const work of [
    (tx) => poolOf(tx, "mysql2", "local").getConnection(() => {}),
    (tx) => asPgPool(tx.on(via("remote", { name: "west", session: postgresSession }))).connect(),
    async (tx) => (await poolOf(tx, "pg", "local").connect()).query(conflictOnce),
  ])
    t.regex((await run(work)).error.message, /still in use/);
});

onServers("concurrent queries reach pg one at a time, in their order", async (t) => {
  let [running, most] = [0, 0];
  pools.pg.once("acquire", (client) => {
    const query = client.query.bind(client);
    client.query = (...args) => {
      most = Math.max(most, ++running);
      return query(...args).finally(() => running--);
    };
    t.teardown(() => delete client.query);
  });
  const append = "UPDATE account SET money = money * 10 + $1 WHERE id = 1 RETURNING money";
  const { result } = await run((tx) =>
    Promise.all([1, 2, 3].map((digit) => poolOf(tx, "pg", "local").query(append, [digit]))),
  );
  t.deepEqual([most, result[2].rows], [1, [{ money: 50_123 }]]);
});

onServers("a PostgreSQL cursor or stream is refused", async (t) => {
  const outcome = await run(async (tx) => {
    const pool = poolOf(tx, "pg", "local");
    t.throws(() => pool.query({ submit() {} }), { message: /cannot stream/ });
    await t.throwsAsync(pool.query(new Readable()).toArray(), { message: /cannot stream/ });
  });
  t.like(outcome, { reason: "refused" });
});

onServers("intervals and lists of results pass through a gateway", async (t) => {
  const { result } = await run(async (tx) => [
    await asPgPool(tx.on(via("remote", { name: "west", session: postgresSession }))).query(
      "SELECT 1 AS n; SELECT interval '2 days' AS span",
    ),
    await asMysqlPool(tx.on(via("remote", { name: "east", session: mysqlSession })))
      .promise()
      .query("CALL two()"),
  ]);
  t.like(result[0], [{ rows: [{ n: 1 }] }, { rows: [{ span: { days: 2 } }] }]);
  t.like(result[1], [[[{ n: 2 }], { affectedRows: 0 }], [[{ name: "n" }]]]);
});

onServers("functions and classes work on this node, and abort on another", async (t) => {
  const typeCast = (field, next) => (field.name === "n" ? `#${field.string()}` : next());
  const cast = (node: string) =>
    run((tx) => poolOf(tx, "mysql2", node).promise().query({ sql: "SELECT 1 AS n", typeCast }));
  t.like(await cast("local"), { result: [[{ n: "#1" }]] });
  t.regex((await cast("remote")).error.message, /participant's pool/);
  const send = (node: string) =>
    run((tx) => poolOf(tx, "pg", node).query("SELECT $1::json AS url", [new URL("a:b")]));
  t.like(await send("local"), { result: { rows: [{ url: "a:b" }] } });
  t.regex((await send("remote")).error.message, /URL/);
});

for (const dialect of dialects)
  onServers(
    `${dialect}: a library that takes the pool for settings fails, and aborts everything`,
    async (t) => {
      const update = "UPDATE account SET money = 0";
      const address = dialect === "pg" ? { connectionString: urls.WEST_URL } : { uri: urls.EAST_URL };
      for (const act of [
        (settings) => (dialect === "pg" ? new Pool(settings) : createPool(settings)).query(update),
        (connection) => knex({ client: dialect, connection, log: { warn() {} } }).raw(update),
      ]) {
        const outcome = await run(async (tx) => {
          const settings = { ...poolOf(tx, dialect, "local"), ...address };
          await t.throwsAsync(async () => act(settings), { message: /for connection settings/ });
        });
        t.like(outcome, { status: "aborted", reason: "refused" });
        t.deepEqual(await totals(), [100, 100]);
      }
    },
  );

onServers("a pool, a participant or the other kind of session is refused", (t) => {
  for (const wrong of [undefined, pools.pg, participants()[0], mysqlSession(async () => {})])
    t.throws(() => asPgPool(wrong), { name: "OptionError" });
  t.throws(() => asMysqlPool(postgresSession(async () => {})), { name: "OptionError" });
});

for (const [point, nth, expected] of [
  ["commit:prepare-done", "2", [100, 100]],
  ["commit:commit", "1", [70, 130]],
] as const)
  onServers(`a coordinator that is killed at ${point} finishes both databases after a restart`, async (t) => {
    const directory = await mkdtemp(join(folder, "teller-"));
    const teller = join(import.meta.dirname, "../programs/builder-teller.ts");
    const args = [...process.execArgv, teller, directory, urls.WEST_URL, urls.EAST_URL, point, nth];
    t.like(await t.throwsAsync(promisify(execFile)(process.execPath, args)), { signal: "SIGKILL" });
    t.is(await prepared(), 2);
    await using host = await createHost({ id: "teller", listen: "tcp://127.0.0.1:*", directory });
    await using _restarted = await createCoordinator(host, { participants: participants() });
    while ((await prepared()) > 0) await sleep(20);
    t.deepEqual(await totals(), expected);
  });
