// A pool leads to a real replica for a while, as it does with a stale name in DNS.
import { setTimeout as sleep } from "node:timers/promises";
import { freePort, needs, until } from "@coterie/test-support";
import test from "ava";
import type { Pool } from "mysql2/promise";
import { mysql } from "../../src/index.ts";
import { diskHost } from "../support/disk-host.ts";
import { isInstalled, MariadbServer } from "../support/mariadb-server.ts";
import { id } from "../support/virtual-time.ts";

const rows = async (pool: Pool, sql: string) =>
  (await pool.query({ sql, rowsAsArray: true }))[0] as unknown[][];
const insert = (row: number) => ({ text: `INSERT INTO item VALUES (${row})` });

for (const flavor of ["MariaDB", "MySQL"] as const)
  needs(
    flavor,
    isInstalled[flavor],
    test.serial,
  )(`${flavor}: no commit or rollback runs on a replica`, async (t) => {
    t.timeout(300_000);
    const port = await freePort();
    const listening = ["--bind-address=127.0.0.1", `--port=${port}`, "--log-bin=bin", "--binlog-format=ROW"];
    await using first = await MariadbServer.create(flavor, [...listening, "--server-id=1"]);
    await using second = await MariadbServer.create(flavor, [
      "--skip-networking",
      "--server-id=2",
      "--read-only",
    ]);
    const [primary, replica] = [first.pool(), second.pool()];
    await rows(primary, "CREATE USER copier@localhost");
    await rows(primary, "GRANT REPLICATION SLAVE ON *.* TO copier@localhost");
    const [change, word] = flavor === "MySQL" ? ["REPLICATION SOURCE", "SOURCE"] : ["MASTER", "MASTER"];
    await rows(
      replica,
      `CHANGE ${change} TO ${word}_HOST = '127.0.0.1', ${word}_PORT = ${port}, ${word}_USER = 'copier'`,
    );
    await rows(replica, "START REPLICA");
    await rows(primary, "CREATE TABLE item (id int PRIMARY KEY)");

    let target = primary;
    const open = async () => {
      const participant = mysql({ name: "east", pool: { getConnection: () => target.getConnection() } });
      return { participant, found: await participant.recover(diskHost()) };
    };
    const { participant: owner } = await open();
    for (const row of [1, 2, 3, 4]) {
      await owner.perform(id(row), insert(row));
      await owner.prepare(id(row), []);
    }
    await until(async () => (await rows(replica, "XA RECOVER")).length === 4);

    // Without the transaction's connection, as after a restart.
    target = replica;
    const { participant: restarted, found } = await open();
    t.is(found.length, 4);
    await t.throwsAsync(restarted.commit(id(1)), { message: /read-only\. The commit/ });
    await t.throwsAsync(restarted.abort(id(2)), { message: /read-only\. The rollback/ });
    t.is((await rows(replica, "XA RECOVER")).length, 4);

    // On its own connection, whose server was demoted after the vote.
    target = primary;
    await rows(primary, "SET GLOBAL read_only = 1");
    await sleep(300);
    await t.throwsAsync(owner.commit(id(3)), { message: /read-only/ });
    await t.throwsAsync(owner.abort(id(4)), { message: /read-only/ });
    t.is((await rows(primary, "XA RECOVER")).length, 4);
    await rows(primary, "SET GLOBAL read_only = 0");

    await Promise.all([
      restarted.commit(id(1)),
      restarted.abort(id(2)),
      owner.commit(id(3)),
      owner.abort(id(4)),
    ]);
    await until(async () => (await rows(replica, "XA RECOVER")).length === 0);
    for (const pool of [primary, replica]) t.deepEqual(await rows(pool, "SELECT id FROM item"), [[1], [3]]);

    // A participant that only reads may stay on a replica, and ends a transaction whose connection it has lost.
    target = replica;
    const { participant: reader } = await open();
    await t.throwsAsync(reader.perform(id(5), { text: "KILL CONNECTION CONNECTION_ID()" }));
    await t.notThrowsAsync(reader.abort(id(5)));
  });
