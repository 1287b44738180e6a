// Three copies of a program use the same PostgreSQL and MySQL databases, beside the only node of a second deployment.
import { spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { eventually, freePorts, needs, temporaryFolder, until } from "@coterie/test-support";
import { PostgresServer, postgresPrograms } from "@coterie/test-support/postgres-server";
import test from "ava";
import { isInstalled, MariadbServer } from "../support/mariadb-server.ts";
import { createAccounts } from "../support/transfers.ts";

const program = fileURLToPath(new URL("../programs/copy-teller.ts", import.meta.url));

for (const [flavor, faults] of Object.entries({ MySQL: 50, MariaDB: 12 }))
  needs(
    postgresPrograms ? flavor : "PostgreSQL",
    postgresPrograms && isInstalled[flavor],
    test.serial,
  )(
    `${flavor}: the survivors free the locks of killed and paused copies, and halve no transfer`,
    async (t) => {
      t.timeout(1_500_000);
      await using west = await PostgresServer.create();
      await using east = await MariadbServer.create(flavor);
      const admins = [west.pool(1), east.pool()];
      for (const admin of admins) {
        await createAccounts(admin);
        await admin.query("CREATE TABLE ledger (id varchar(40) PRIMARY KEY)");
      }
      const ask = (pg, my = pg) =>
        Promise.all([
          admins[0].query(pg).then(({ rows }) => rows),
          admins[1].query(my).then(([rows]) => rows),
        ]);
      const preparedBy = async (id) =>
        (await ask("SELECT gid AS data FROM pg_prepared_xacts", "XA RECOVER"))
          .flat()
          .map(({ data }) => String(data))
          .filter((name) => name.split(":").at(-4) === id);

      const folder = temporaryFolder(t);
      const [a, b, c, s] = (await freePorts(4)).map((port) => `tcp://127.0.0.1:${port}`);
      const [children, said] = [
        {},
        { committed: [], aborted: [], "in-doubt": [], damage: [], ready: [], idle: [] },
      ];
      t.teardown(() => Object.values(children).map((child) => child.kill("SIGKILL")));
      async function start(id) {
        const own =
          id === "s"
            ? { peers: { s }, deployment: "staging", firstRow: 100 }
            : { peers: { a, b, c }, deployment: "shop", firstRow: 0 };
        const pg = { host: west.folder, user: "coterie", database: "postgres" };
        const settings = JSON.stringify({ id, directory: join(folder, id), pg, my: east.address, ...own });
        children[id] = spawn(process.execPath, [...process.execArgv, "--no-warnings", program, settings], {
          stdio: ["ignore", "pipe", "inherit"],
        });
        let hasCommitted = false;
        createInterface(children[id].stdout).on("line", (line) => {
          const [what, transfer] = line.split(" ");
          said[what].push(transfer);
          hasCommitted ||= what === "committed";
        });
        await until(() => hasCommitted);
      }
      await Promise.all([..."abcs"].map(start));

      const takeoversMs = { SIGKILL: [], SIGSTOP: [] };
      let foreignBranches = 0;
      // It goes on until both faults have left a branch, and the second deployment had one during a takeover.
      for (
        let fault = 0;
        fault < faults ||
        Object.values(takeoversMs).some(({ length }) => length === 0) ||
        foreignBranches === 0;
        fault++
      ) {
        const [id, signal] = ["abc"[randomInt(3)], fault % 2 === 0 ? "SIGKILL" : "SIGSTOP"];
        await sleep(randomInt(200, 1_200));
        // The second deployment is frozen too, so its branches look just as abandoned.
        children.s.kill("SIGSTOP");
        children[id].kill(signal);
        const began = performance.now();
        await sleep(500);
        const [left, foreign] = [await preparedBy(id), await preparedBy("s")];
        t.true(
          await eventually(async () => (await preparedBy(id)).length === 0, 60_000),
          `${left} stay prepared`,
        );
        if (left.length > 0) takeoversMs[signal].push(Math.round(performance.now() - began));
        const still = await preparedBy("s");
        t.true(foreign.every((name) => still.includes(name)));
        if (left.length > 0) foreignBranches += foreign.length;
        children.s.kill("SIGCONT");
        if (signal === "SIGSTOP") children[id].kill("SIGCONT");
        else await start(id);
        const count = said.committed.length;
        await until(() => said.committed.length > count + 20);
      }

      // No copy closes while another one still needs the majority.
      for (const child of Object.values(children)) child.kill();
      await until(() => said.idle.length === 4);
      await Promise.all(Object.values(children).map((child) => child.kill("SIGINT") && once(child, "exit")));
      t.deepEqual((await Promise.all([..."abcs"].map(preparedBy))).flat(), []);
      for (const rows of ["id < 100", "id >= 100"]) {
        const [[debited], [credited]] = await ask(`SELECT sum(money) AS sum FROM transfer WHERE ${rows}`);
        t.is(Number(debited.sum) + Number(credited.sum), 0);
      }
      const ledgers = (await ask("SELECT id FROM ledger")).map((rows) => new Set(rows.map(({ id }) => id)));
      t.deepEqual([...ledgers[0].symmetricDifference(ledgers[1])], []);
      t.deepEqual(
        [
          said.committed.filter((id) => !ledgers[0].has(id)),
          said.aborted.filter((id) => ledgers[0].has(id)),
          said.damage,
        ],
        [[], [], []],
      );
      t.log(`${said.committed.length} commits; ms until the locks were free:`, JSON.stringify(takeoversMs));
    },
  );
