import { readFile } from "node:fs/promises";
import { testCluster } from "@coterie/cluster/testing";
import { needs, until } from "@coterie/test-support";
import { PostgresServer, postgresPrograms } from "@coterie/test-support/postgres-server";
import test from "ava";
import { Pool, type PoolClient } from "pg";
import { type OutboxOptions, openPostgresOutbox } from "../src/index.ts";
import { begin, checkRows, contract, host, services, withPut } from "./support/contract.ts";

const onPostgres = needs("PostgreSQL", postgresPrograms, test.serial);

export let server: PostgresServer;
export let pool: Pool;
test.before(async () => {
  if (postgresPrograms === undefined) return;
  server = await PostgresServer.create();
  // The claims of relays must not depend on the default.
  await server.pool().query("ALTER DATABASE postgres SET default_transaction_isolation = 'repeatable read'");
  pool = server.pool();
});
test.after.always(() => server?.[Symbol.asyncDispose]());

export const database = {
  open: (options: OutboxOptions) => openPostgresOutbox(pool, options),
  run: (sql: string) => pool.query(sql),
  async transaction(work: (client: PoolClient) => Promise<unknown>, end = "COMMIT") {
    const client = await pool.connect();
    await client.query("BEGIN");
    try {
      await work(client);
    } finally {
      await client.query(end);
      client.release();
    }
  },
};

contract("PostgreSQL", database);

onPostgres("PostgreSQL: a pool with its own type parsers and binary results delivers its rows", async (t) => {
  const types = { getTypeParser: () => (value: unknown) => ({ value }) };
  const config = { ...server.address, types, binary: true, options: "-c bytea_output=escape" };
  const unusual = new Pool(config);
  t.teardown(() => unusual.end());
  await checkRows(t, {
    ...database,
    open: (options: OutboxOptions) => openPostgresOutbox(unusual, options),
  });
});

onPostgres("PostgreSQL: the example of the README pays an order and adds its task", async (t) => {
  const readme = await readFile(new URL("../README.md", import.meta.url), "utf8");
  const [, code] = /^```ts .*test=.*\nimport .*\n([\s\S]*?)^```$/m.exec(readme)!;
  await pool.query("CREATE TABLE orders AS SELECT 7 AS id, false AS paid");
  const receipt = Promise.withResolvers();
  await using _ = await services.tasks.work("send receipt", ({ input }) => receipt.resolve(input));
  const scope = { openPostgresOutbox, pool, cluster: { host }, ...services, id: 7, receipt };
  const AsyncFunction = (async () => {}).constructor;
  const example = AsyncFunction(
    ...Object.keys(scope),
    `${code}await using _ = relay; return await receipt.promise;`,
  );
  t.deepEqual(await example(...Object.values(scope)), { id: 7 });
  t.deepEqual((await pool.query("SELECT paid FROM orders")).rows, [{ paid: true }]);
});

onPostgres("PostgreSQL: a row that commits after a row with a higher id arrives too", async (t) => {
  const { name, outbox, relay, write, arrived } = await begin(t, database);
  relay();
  await database.transaction(async (client) => {
    await outbox.put(client, name, "first");
    await write(["second"]);
    t.deepEqual(await arrived(), ["second"]);
    await t.notThrowsAsync(database.open({ table: name }), "opening does not wait for transactions");
  });
  t.deepEqual(await arrived(), ["second", "first"]);
});

onPostgres(
  "PostgreSQL: processes may create the table at once, in a schema; pools and clients are not confused",
  async (t) => {
    await pool.query("CREATE SCHEMA shop");
    const [outbox] = await Promise.all([1, 2, 3, 4].map(() => database.open({ table: "shop.outbox" })));
    await t.throwsAsync(outbox!.put(pool, "q", 1), { message: /the client of your transaction/ });
    await database.transaction((client) =>
      t.throwsAsync(openPostgresOutbox(client as never), { message: /needs a Pool/ }),
    );
  },
);

onPostgres(
  "PostgreSQL: a server that crashes between the put and the delete causes no duplicate [slow]",
  async (t) => {
    const { relay, write, arrived, errors } = await begin(t, database);
    await write([1]);
    const running = relay(
      {},
      withPut((put: () => Promise<unknown>) => put().then(() => server.kill())),
    );
    await until(() => errors.length > 0);
    await server.start();
    t.deepEqual([await arrived(), running.metrics().delivered], [[1], 1]);
  },
);

onPostgres(
  "PostgreSQL: advance waits for the relay, also for the rows of jobs and of another outbox",
  async (t) => {
    await using cluster = await testCluster({ now: 0, onWarning: (text) => t.fail(text) });
    const { queues, tasks } = await cluster.services(["queues", "tasks"]);
    const [outbox, other] = [
      await database.open({ table: "advance" }),
      await database.open({ table: "advance" }),
    ];
    await using _ = outbox.relay(cluster.host, { queues, tasks });
    const times: number[] = [];
    await tasks.work("count", async ({ input }) => {
      times.push(cluster.now);
      if (input > 0) await database.transaction((client) => outbox.add(client, "count", input - 1));
    });
    await cluster.advance(60_000);
    await database.transaction((client) => other.add(client, "count", 1));
    await cluster.advance(0);
    t.deepEqual(times.splice(0), [60_000, 60_000]);
    await tasks.add("count", 1, { delayMs: 40_000 });
    await cluster.advance(86_400_000);
    t.deepEqual(times, [100_000, 100_000]);
  },
);

for (const statistics of ["missing", "stale", "fresh"])
  onPostgres(
    `PostgreSQL: a batch reads few of the failed and blocked rows, with ${statistics} statistics`,
    async (t) => {
      const { name, relay, write, arrived } = await begin(t, database);
      await pool.query(`ALTER TABLE ${name} SET (autovacuum_enabled = off);
      INSERT INTO ${name} (kind, queue, key, body) SELECT 'message', '${name}', 'k' || least(i, 15000), '' FROM generate_series(1, 30000) AS i;
      ${statistics === "stale" ? `ANALYZE ${name};` : ""}
      UPDATE ${name} SET held_until = -least(id, 15000), failed_at = CASE WHEN id <= 15000 THEN 1 END;
      ${statistics === "fresh" ? `ANALYZE ${name}` : ""}`);
      const rowsOf = (plan) =>
        Math.max(
          (plan["Actual Rows"] +
            (plan["Rows Removed by Filter"] ?? 0) +
            (plan["Rows Removed by Join Filter"] ?? 0)) *
            plan["Actual Loops"],
          ...(plan.Plans ?? []).map(rowsOf),
        );
      const seen: string[] = [];
      const watched = { totalCount: 0, query: (config) => seen.push(config.text) && pool.query(config) };
      const running = relay({}, services, await openPostgresOutbox(watched as never, { table: name }));
      await until(() => running.metrics().polls > 1);
      seen.length = 0;
      await write([1], { key: "new" });
      t.deepEqual(await arrived(15_000), [1]);
      await running.close();
      await write(
        Array.from({ length: 100 }, (_, i) => i),
        { key: "k2" },
      );
      for (const text of new Set(seen))
        await database.transaction(async (client) => {
          const results = await client.query(text.replace(/[^;]+$/, "EXPLAIN (ANALYZE, FORMAT JSON) $&"));
          const rows = rowsOf([results].flat().at(-1).rows[0]["QUERY PLAN"][0].Plan);
          t.true(rows < 6_000, `${rows} rows: ${text}`);
        }, "ROLLBACK");
    },
  );
