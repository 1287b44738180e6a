// These tests run one after another, because they share servers.
import { setTimeout as sleep } from "node:timers/promises";
import { needs, temporaryFolder, until } from "@coterie/test-support";
import test from "ava";
import { mysql, postgres } from "../src/index.ts";
import { hasMariadb, MariadbServer } from "./support/mariadb-server.ts";
import { postgresPrograms, sharedServers, stopSharedServers } from "./support/postgres-server.ts";
import { createAccounts, openTransfers } from "./support/transfers.ts";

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
    prepared: async (pool) => (await pool.query("SELECT gid FROM pg_prepared_xacts")).rows,
  },
  {
    kind: "MariaDB",
    isInstalled: hasMariadb,
    participant: mysql,
    pools: async (size) =>
      ["db0", "db1"].map((database) => mariadb.pool({ database, connectionLimit: size })),
    connect: (pool) => pool.getConnection(),
    prepared: async (pool) => (await pool.query("XA RECOVER"))[0],
  },
];
const times = (length, act) => Promise.all(Array.from({ length }, (_, i) => act(i)));
const failed = (outcomes) =>
  outcomes.filter(({ status }) => status !== "committed").map(({ reason }) => reason);

for (const { kind, isInstalled, participant, pools, connect, prepared } of kinds) {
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
        t.deepEqual(failed(await times(40, (i) => [a, b][i % 2].move(0, i % 2, meet))), []);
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

  check("closing under load leaves nothing prepared", async (t) => {
    const own = await pools(10);
    const node = await open(t, "closing", own);
    await Promise.race(Array.from({ length: 40 }, (_, i) => node.move(i, 0)));
    await node[Symbol.asyncDispose]();
    t.deepEqual((await Promise.all(own.map(prepared))).flat(), []);
  });
}
