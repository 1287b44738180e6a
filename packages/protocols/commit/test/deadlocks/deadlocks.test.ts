// These tests run one after another, because they share servers.
import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { needs, temporaryFolder, until } from "@coterie/test-support";
import { postgresPrograms, sharedServers, stopSharedServers } from "@coterie/test-support/postgres-server";
import test from "ava";
import oldestMysql from "oldest-mysql2/promise";
import oldestPg from "oldest-pg";
import { asPgPool, keyValues, mysql, postgres, via } from "../../src/index.ts";
import { diskHost } from "../support/disk-host.ts";
import { hasMariadb, MariadbServer } from "../support/mariadb-server.ts";
import { pgbouncer, startPgbouncer } from "../support/pgbouncer.ts";
import { createAccounts, openTransfers } from "../support/transfers.ts";

let mariadb: MariadbServer | undefined;
test.before(async () => {
  if (postgresPrograms) for (const server of await sharedServers()) await createAccounts(server.pool());
});
test.before(async () => {
  if (!hasMariadb) return;
  mariadb = await MariadbServer.create();
  for (const database of ["db0", "db1"]) {
    await mariadb.pool().query(`CREATE DATABASE ${database}`);
    await createAccounts(mariadb.pool({ database }));
  }
});
test.after.always(stopSharedServers);
test.after.always(() => mariadb?.[Symbol.asyncDispose]());

const kinds = [
  {
    kind: "PostgreSQL",
    isInstalled: postgresPrograms,
    participant: postgres,
    pools: async (size) => (await sharedServers()).map((server) => server.pool(size)),
    connect: (pool) => pool.connect(),
    oldest: async () => (await sharedServers()).map(({ address }) => new oldestPg.Pool(address)),
    async limited(t) {
      const [server] = await sharedServers();
      await server.pool().query("CREATE ROLE limited LOGIN CONNECTION LIMIT 3");
      const pool = new oldestPg.Pool({ ...server.address, user: "limited", max: 3 });
      t.teardown(() => pool.end());
      return pool;
    },
    slow: "SELECT pg_sleep(0.5)",
    prepared: async (pool) => (await pool.query("SELECT gid FROM pg_prepared_xacts")).rows,
  },
  {
    kind: "MariaDB",
    isInstalled: hasMariadb,
    participant: mysql,
    pools: async (size) =>
      ["db0", "db1"].map((database) =>
        mariadb.pool({ database, connectionLimit: size, namedPlaceholders: true }),
      ),
    connect: (pool) => pool.getConnection(),
    oldest: async () =>
      ["db0", "db1"].map((database) =>
        oldestMysql.createPool({ ...mariadb.address, database, namedPlaceholders: true }),
      ),
    async limited() {
      await mariadb.pool().query("CREATE USER limited@localhost WITH MAX_USER_CONNECTIONS 3");
      await mariadb.pool().query("GRANT ALL ON db0.* TO limited@localhost");
      return mariadb.pool({ database: "db0", user: "limited", connectionLimit: 3 });
    },
    slow: "BEGIN NOT ATOMIC DECLARE t DATETIME(6) DEFAULT SYSDATE(6) + INTERVAL 0.5 SECOND; WHILE SYSDATE(6) < t DO DO BENCHMARK(10000, MD5(t)); END WHILE; END",
    prepared: async (pool) => (await pool.query("XA RECOVER"))[0],
  },
];
const times = (length, act) => Promise.all(Array.from({ length }, (_, i) => act(i)));
const failed = (outcomes) =>
  outcomes.filter(({ status }) => status !== "committed").map(({ reason }) => reason);

const update = (row) => `UPDATE transfer SET money = money + 1 WHERE id = ${row}`;

/** Runs two steps in opposite orders, so that they deadlock. Returns the reasons of the failures. */
async function cross(coordinators, steps, options = { attemptsMax: 1 }) {
  let calls = 0;
  const work = (i) => async (tx) => {
    await steps[i](tx, i);
    calls++;
    await until(() => calls > 1);
    await steps[1 - i](tx, i);
  };
  return failed(await times(2, (i) => coordinators.at(-i).transaction(work(i), options)));
}
const updates = (targets) => targets.map((target) => (tx) => tx.on(target).query(update(0)));

for (const { kind, isInstalled, participant, pools, connect, prepared, oldest, limited, slow } of kinds) {
  const check = (title, run) => needs(kind, isInstalled, test.serial)(`${kind}: ${title} [slow]`, run);
  const open = (t, id, own) =>
    openTransfers(
      id,
      own.map((pool, i) => participant({ name: `db${i}`, pool })),
      temporaryFolder(t),
    );

  for (const size of [1, 10]) {
    check(`opposite transfers on different rows need no retry with pools of ${size}`, async (t) => {
      await using node = await open(t, "a", await pools(size));
      t.deepEqual(failed(await times(40, (i) => node.move(i, i % 2, undefined, { attemptsMax: 1 }))), []);
    });

    check(
      `two nodes with pools of ${size} break deadlocks on one row, and call each function once`,
      async (t) => {
        await using a = await open(t, "a", await pools(size));
        await using b = await open(t, "b", await pools(size));
        let calls = 0;
        const meet = () => ++calls > 1 || until(() => calls > 1);
        // The nodes break many deadlocks in a row, which takes over ten seconds on a busy machine.
        const move = (i) => [a, b][i % 2].move(0, i % 2, meet, { timeoutMs: 120_000 });
        t.deepEqual(failed(await times(40, move)), []);
        t.is(calls, 40);
      },
    );
  }

  check("transfers commit while the application holds most connections", async (t) => {
    const own = await pools(3);
    await using node = await open(t, "a", own);
    const held = await Promise.all([...own, ...own].map(connect));
    t.deepEqual(failed(await times(40, (i) => node.move(i, i % 2))), []);
    for (const connection of held) connection.release();
  });

  check("work functions can use the pool of their participant", async (t) => {
    const own = await pools(3);
    await using node = await open(t, "a", own);
    t.deepEqual(failed(await times(20, (i) => node.move(i, 0, () => own[0].query("SELECT 1")))), []);
  });

  check("two participants share a pool of two, and a pool of one is reported", async (t) => {
    const [[two], [one]] = [await pools(2), await pools(1)];
    await using a = await open(t, "a", [two, two]);
    // The rows do not exist, because both participants would lock the same one.
    t.deepEqual(failed(await times(20, (i) => a.move(-1, i % 2))), []);
    await using b = await open(t, "b", [one, one]);
    t.like(await b.move(-1, 0), { reason: "refused", error: { name: "OptionError" } });
  });

  check("a long wait without a cycle aborts nothing", async (t) => {
    const own = await pools(5);
    await using node = await open(t, "a", own);
    const other = await connect(own[1]);
    await other.query("BEGIN");
    await other.query("UPDATE transfer SET money = money + 1 WHERE id = 0");
    const outcomes = times(8, () => node.move(0, 0, undefined, { attemptsMax: 1 }));
    await sleep(600);
    await other.query("ROLLBACK");
    other.release();
    t.deepEqual(failed(await outcomes), []);
  });

  for (const [version, poolsOf] of Object.entries({ latest: pools, oldest }))
    check(
      `the ${version} driver keeps its features with two participants, and shows a deadlock`,
      async (t) => {
        const own = await poolsOf(10);
        if (version === "oldest") t.teardown(() => Promise.all(own.map((pool) => pool.end())));
        await using a = await open(t, "a", own);
        await using b = await open(t, "b", own);
        const [west, east] = a.participants;
        const read = (session) =>
          participant === postgres
            ? asPgPool(session).query({
                name: "read",
                text: "SELECT $1::int AS a, $2::int AS b",
                values: [1, 2],
              })
            : session.query("SELECT :a AS a, :b AS b;", { a: 1, b: 2 });
        for (let i = 0; i < 2; i++) {
          const outcome = await a.coordinator.transaction(async (tx) => {
            await tx.on(west).query(update(0));
            await tx.on(east).query(slow);
            if (participant === mysql)
              t.like((await tx.on(west).query("SELECT ROW_COUNT() AS n")).rows, [{ n: 1 }]);
            return (await read(tx.on(west))).rows;
          });
          t.like(outcome, { status: "committed", result: [{ a: 1, b: 2 }] });
        }
        t.deepEqual(await cross([a.coordinator, b.coordinator], updates(a.participants)), ["conflict"]);
      },
    );

  check("each tenant gets the connection that it has requested, also in a replay", async (t) => {
    const tenant = new AsyncLocalStorage();
    const [set, get] =
      participant === postgres
        ? ["SET app.tenant =", "SELECT current_setting('app.tenant') AS name"]
        : ["SET @tenant =", "SELECT @tenant AS name"];
    const wrap = (pool) => {
      const prepare = async () => {
        const connection = await connect(pool);
        await connection.query(`${set} '${tenant.getStore()}'`);
        return connection;
      };
      return { connect: prepare, getConnection: prepare };
    };
    await using node = await open(t, "a", (await pools(3)).map(wrap));
    const steps = node.participants.map(
      (target) =>
        (tx, i, row = 0) =>
          tenant.run(`t${i}`, async () => {
            await tx.on(target).query(update(row));
            t.is((await tx.on(target).query(get)).rows[0].name, `t${i}`);
          }),
    );
    const inOrder = (i) =>
      node.coordinator.transaction((tx) => steps[0](tx, i, i).then(() => steps[1](tx, i, i)));
    t.deepEqual(failed(await times(30, inOrder)), []);
    t.deepEqual(await cross([node.coordinator], steps, {}), []);
    t.true(node.coordinator.metrics().aborted_total > 0);
  });

  check("a slow statement is no deadlock, although an older transaction waits elsewhere", async (t) => {
    await using node = await open(t, "a", await pools(10));
    const [west, east] = node.participants;
    const taken = Promise.withResolvers();
    const checkout = (i) => async (tx) => {
      await tx.on(west).query(update(i));
      if (i === 0) await taken.promise;
      await tx.on(east).query(update(0));
      taken.resolve();
      await tx.on(west).query(slow);
    };
    t.deepEqual(
      failed(await times(2, (i) => node.coordinator.transaction(checkout(i), { attemptsMax: 1 }))),
      [],
    );
  });

  check("a deadlock with a key-value store ends, also through another node", async (t) => {
    const [database, store] = [
      participant({ name: "db", pool: (await pools(1))[0] }),
      keyValues({ name: "store" }),
    ];
    await using a = await openTransfers("a", [database, store], temporaryFolder(t));
    await using b = await openTransfers("b", [], temporaryFolder(t), { a: a.address });
    const remote = ({ name, session }) => ({ node: "a", name, session });
    for (const [node, reach] of [
      [a, remote],
      [b, remote],
      [b, (target) => via("a", target)],
    ]) {
      // The older transaction holds the key, so the store lets the younger one wait.
      const steps = [(tx) => tx.on(reach(store)).put("key", 1), ...updates([reach(database)])];
      t.deepEqual(await cross([node.coordinator], steps), ["conflict"]);
    }
  });

  check("a query that lacks a connection rejects when its transaction ends", async (t) => {
    const own = await pools(1);
    await using node = await open(t, "a", own);
    const held = await connect(own[0]);
    let query: Promise<unknown> | undefined;
    const work = (tx) => (query = tx.on(node.participants[0]).query("SELECT 1"));
    t.like(await node.coordinator.transaction(work, { timeoutMs: 100 }), { reason: "timeout" });
    await t.throwsAsync(query);
    held.release();
    t.like(await node.move(0, 0), { status: "committed" });
  });

  check("the pool gets all connections that the server allows", async (t) => {
    await using node = await open(t, "a", [await limited(t), (await pools(10))[1]]);
    const [west, east] = node.participants;
    const work = async (tx) => {
      await tx.on(west).query("SELECT 1");
      await tx.on(east).query(slow);
    };
    for (const callers of [1, 3])
      t.deepEqual(failed(await times(callers, () => node.coordinator.transaction(work))), []);
  });

  check("a wait is no cycle if participants on other nodes share a database", async (t) => {
    const [pool] = await pools(10);
    await using a = await open(t, "a", [pool, pool]);
    const local = participant({ name: "db0", pool: (await pools(10))[0] });
    await using b = await openTransfers("b", [local], temporaryFolder(t), { a: a.address });
    const namesakes = [{ node: "a", name: "db0", session: local.session }, local];
    for (const targets of [namesakes, a.participants.map((one) => via("a", one))]) {
      const other = await connect(pool);
      await other.query("BEGIN");
      await other.query(update(1));
      const work = async (tx) => {
        for (const [row, target] of targets.entries()) await tx.on(target).query(update(row));
      };
      const outcome = b.coordinator.transaction(work, { attemptsMax: 1 });
      await sleep(600);
      await other.query("ROLLBACK");
      other.release();
      t.like(await outcome, { status: "committed" });
    }
  });

  check("a return to the first database is a deadlock only if its blocker waits too", async (t) => {
    await using node = await open(t, "a", await pools(10));
    const [west, east] = node.participants;
    const checkout = (i) => async (tx) => {
      await tx.on(west).query(update(10 + i));
      await sleep(i * 50);
      await tx.on(east).query(update(Math.min(i, 1)));
      await tx.on(west).query(update(0));
      if (i === 0) await sleep(800);
    };
    t.deepEqual(
      failed(await times(3, (i) => node.coordinator.transaction(checkout(i), { attemptsMax: 1 }))),
      [],
    );
    const steps = updates([west, east]).map((step) => async (tx) => {
      for (const target of [west, east]) await tx.on(target).query("SELECT 1");
      await step(tx);
    });
    // Half of this time would exceed the test's own limit.
    t.deepEqual(await cross([node.coordinator], steps, { attemptsMax: 1, timeoutMs: 3_600_000 }), [
      "conflict",
    ]);
  });

  check("closing under load leaves nothing prepared", async (t) => {
    const own = await pools(10);
    const node = await open(t, "closing", own);
    await Promise.race(Array.from({ length: 40 }, (_, i) => node.move(i, 0)));
    await node[Symbol.asyncDispose]();
    t.deepEqual((await Promise.all(own.map(prepared))).flat(), []);
  });
}

needs(
  "PostgreSQL",
  postgresPrograms,
  test.serial,
)("predicate locks of ended transactions hide no deadlock [slow]", async (t) => {
  const servers = await sharedServers();
  const pools = servers.map((server) => server.pool(2));
  const read = "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT * FROM transfer";
  for (const [i, pool] of pools.entries()) {
    const report = await servers[i].pool().connect();
    t.teardown(() => report.release(true));
    await report.query(read);
    await times(220, () => pool.query(`${read}; COMMIT`));
    t.true((await pool.query("SELECT FROM pg_locks WHERE mode = 'SIReadLock'")).rowCount > 200);
  }
  const targets = pools.map((pool, i) => postgres({ name: `db${i}`, pool }));
  await using node = await openTransfers("a", targets, temporaryFolder(t));
  t.deepEqual(await cross([node.coordinator], updates(targets)), ["conflict"]);
});

const withPooler = needs("PgBouncer", postgresPrograms && pgbouncer, test.serial);
withPooler("a hot row commits behind a pooler that has no spare server connection", async (t) => {
  const [first, second] = await sharedServers();
  const { pool, stop } = await startPgbouncer(second);
  // This is PgBouncer's default_pool_size.
  pool.options.max = 20;
  t.teardown(() => pool.end().finally(stop));
  await until(() => pool.query("SELECT 1").catch(() => false));
  const [west, east] = [postgres({ name: "west", pool: first.pool(30) }), postgres({ name: "east", pool })];
  await using node = await openTransfers("a", [west, east], temporaryFolder(t));
  const work = async (tx) => {
    await tx.on(west).query("SELECT 1");
    await tx.on(east).query(update(0));
    await sleep(50);
  };
  t.deepEqual(failed(await times(25, () => node.coordinator.transaction(work))), []);
});

withPooler("a deadlock ends between two participants on one server behind a pooler [slow]", async (t) => {
  const { pool, stop } = await startPgbouncer((await sharedServers())[0]);
  t.teardown(() => pool.end().finally(stop));
  await until(() => pool.query("SELECT 1").catch(() => false));
  const targets = ["west", "east"].map((name) => postgres({ name, pool }));
  await using node = await openTransfers("a", targets, temporaryFolder(t));
  const steps = targets.map((target, row) => (tx) => tx.on(target).query(update(row)));
  t.deepEqual(await cross([node.coordinator], steps), ["conflict"]);
});

withPooler(
  "a transaction that sets application_name causes a warning only behind a pooler [slow]",
  async (t) => {
    const [server] = await sharedServers();
    const { pool, stop } = await startPgbouncer(server);
    t.teardown(() => pool.end().finally(stop));
    await until(() => pool.query("SELECT 1").catch(() => false));
    for (const one of [server.pool(), pool]) {
      const [participant, warnings] = [postgres({ name: "db", pool: one }), []];
      await participant.recover({ ...diskHost(), warn: (text) => warnings.push(text) });
      await participant.perform("a:log:1:1", { text: "SET LOCAL application_name = 'shop'" });
      await participant.abort("a:log:1:1");
      t.is(warnings.join().includes("application_name"), one === pool);
    }
  },
);
