import { needs } from "@coterie/test-support";
import { postgresPrograms, sharedServers } from "@coterie/test-support/postgres-server";
import test from "ava";
import { type ParticipantUnderTest, participantContract } from "../../../src/contract.ts";
import { type PostgresSession, postgres } from "../../../src/index.ts";
import { diskHost } from "../../support/disk-host.ts";

const onPostgres = needs("PostgreSQL", postgresPrograms, test.serial);

onPostgres("PostgreSQL: the whole contract", async (t) => {
  t.timeout(300_000);
  const [server] = await sharedServers();
  const host = diskHost();
  const pool = server.pool();
  for (const { name, run } of participantContract) {
    await pool.query("DROP TABLE IF EXISTS x");
    await pool.query("CREATE TABLE x (key int PRIMARY KEY, value text)");
    const trial: ParticipantUnderTest<PostgresSession> = {
      host,
      open: async () => postgres({ name: "store", pool: server.pool() }),
      write: (session, value) =>
        session.query("INSERT INTO x VALUES (1, $1) ON CONFLICT (key) DO UPDATE SET value = $1", [value]),
      read: async (session) => (await session.query<{ value: string }>("SELECT value FROM x")).rows[0]?.value,
    };
    await run(trial);
    const { rows } = await pool.query("SELECT gid FROM pg_prepared_xacts");
    t.deepEqual(rows, [], name);
    t.log(name);
  }
});
