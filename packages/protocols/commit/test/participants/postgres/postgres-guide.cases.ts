import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createHost } from "@coterie/host";
import { needs } from "@coterie/test-support";
import { postgresPrograms, sharedServers } from "@coterie/test-support/postgres-server";
import test from "ava";
import { Pool } from "pg";

const onPostgres = needs("PostgreSQL", postgresPrograms, test.serial);

async function importExample() {
  const page = await readFile(
    join(import.meta.dirname, "../../../../../../docs/guides/transactions.md"),
    "utf8",
  );
  const code = /^```js test=\S+\r?\n([\s\S]*?)^```/m.exec(page)![1]!;
  const resolved = code.replaceAll(/(?<= from ")[^"]+/g, (name) => import.meta.resolve(name));
  return import(`data:text/javascript,${encodeURIComponent(resolved)}`);
}

onPostgres(
  "PostgreSQL: the guide's copies move the money once, although the first one dies [slow]",
  async (t) => {
    const { openBank } = await importExample();
    const servers = await sharedServers();
    const admins = servers.map((server) => server.pool());
    for (const pool of admins)
      await pool.query(`CREATE SCHEMA guide; CREATE TABLE guide.transfers (id text PRIMARY KEY);
      CREATE TABLE guide.accounts AS SELECT 1 AS id, 100 AS balance`);
    const directory = await mkdtemp(join(tmpdir(), "coterie-guide-"));
    t.teardown(() => rm(directory, { recursive: true, force: true }));
    const copies = await Promise.all(
      ["a", "b", "c"].map(async (id) => {
        const host = await createHost({ id, listen: "tcp://127.0.0.1:*", directory: join(directory, id) });
        const pools = servers.map(
          ({ folder }) =>
            new Pool({ host: folder, user: "coterie", database: "postgres", options: "-csearch_path=guide" }),
        );
        const bank = await openBank(host, ...pools);
        t.teardown(async () => {
          for (const part of [bank.coordinator, host]) await part.close();
          for (const pool of pools) await pool.end();
        });
        return { host, ...bank };
      }),
    );
    for (const { host } of copies)
      for (const { host: peer } of copies)
        if (peer !== host) host.transport.connect(peer.id, peer.transport.address);
    const [a, b, c] = copies;
    const balances = async () =>
      (await Promise.all(admins.map((pool) => pool.query("SELECT balance FROM guide.accounts")))).map(
        ({ rows }) => rows[0].balance,
      );
    /** Repeats the call, as the guide says, because a timeout may come before an election or a takeover. */
    const repeat = async ({ transfer }, id) => {
      while ((await transfer(id, 30)).status !== "committed");
    };

    await Promise.all(copies.map((copy) => repeat(copy, "first")));
    t.deepEqual(await balances(), [70, 130]);

    a.coordinator.on("step", ({ state }) => state === "deciding" && a.host.fail(new Error("Power cut.")));
    t.is((await a.transfer("second", 30)).status, "in-doubt");
    await Promise.all([b, c].map((copy) => repeat(copy, "second")));
    // A repeat waits only for `west`. This transfer also waits for the locks in `east`.
    await repeat(b, "third");
    t.deepEqual(await balances(), [10, 190]);
  },
);
