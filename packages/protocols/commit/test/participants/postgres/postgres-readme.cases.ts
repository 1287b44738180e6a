import { needs } from "@coterie/test-support";
import { postgresPrograms, sharedServers } from "@coterie/test-support/postgres-server";
import test from "ava";
import { runExample } from "../../support/run-example.ts";

const onPostgres = needs("PostgreSQL", postgresPrograms, test.serial);

onPostgres("PostgreSQL: the README's example moves money between two servers [slow]", async (t) => {
  const servers = await sharedServers();
  const pools = servers.map((server) => server.pool());
  for (const pool of pools)
    await pool.query(
      "CREATE SCHEMA readme; CREATE TABLE readme.account AS SELECT generate_series(7, 8) AS id, 100 AS money",
    );
  const [west, east] = servers.map(
    ({ folder }) => `postgres://coterie@/postgres?host=${folder}&options=-csearch_path%3Dreadme`,
  );
  t.is(await runExample("README.md", { WEST_URL: west!, EAST_URL: east! }), "committed");
  const totals = pools.map((pool) => pool.query("SELECT sum(money)::int FROM readme.account"));
  t.deepEqual(
    (await Promise.all(totals)).map(({ rows }) => rows[0].sum),
    [170, 230],
  );
});
