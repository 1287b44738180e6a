import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { createHost } from "@coterie/host";
import { needs, temporaryFolder } from "@coterie/test-support";
import { type PostgresServer, postgresPrograms, sharedServers } from "@coterie/test-support/postgres-server";
import test, { type ExecutionContext } from "ava";
import type { Pool } from "pg";
import { moneyOfEach, openBank, phases, trapped } from "../../support/bank.ts";

/** Real servers and processes may be slow on a busy machine. */
const patienceMs = 600_000;

/** Each test uses two phases; `EVERY_PLACE=1` uses all. */
const phasesFrom = (first: number) =>
  phases.filter((_, index) => process.env.EVERY_PLACE || index % 7 === first);

async function twoServers() {
  const [west, east] = await sharedServers();
  for (const server of [west, east]) {
    const pool = server.pool();
    await pool.query("DROP TABLE IF EXISTS account");
    await pool.query(`CREATE TABLE account AS SELECT ${moneyOfEach} AS money`);
  }
  return { west, east };
}

/** The total is unchanged, and no server has a prepared transaction left. */
async function checkBooks(t: ExecutionContext, pools: readonly Pool[], after: string): Promise<void> {
  let money = 0;
  for (const pool of pools) {
    money += (await pool.query("SELECT money FROM account")).rows[0].money;
    t.deepEqual((await pool.query("SELECT gid FROM pg_prepared_xacts")).rows, [], after);
  }
  t.is(money, 2 * moneyOfEach, after);
}

function runTeller(folder: string, servers: readonly PostgresServer[], ...trap: string[]): Promise<string> {
  const options = [
    ...process.execArgv,
    "--no-warnings",
    join(import.meta.dirname, "../../programs/teller.ts"),
    folder,
  ];
  const folders = servers.map(({ folder }) => folder);
  return new Promise((resolve) => {
    execFile(process.execPath, [...options, ...folders, ...trap], (error, output, errors) =>
      resolve(error?.signal ?? output.trim() + errors),
    );
  });
}

const onPostgres = needs("PostgreSQL", postgresPrograms, test.serial);

onPostgres(
  "the total is unchanged when the coordinator's process is killed at any phase [slow]",
  async (t) => {
    t.timeout(patienceMs);
    const { west, east } = await twoServers();
    await using stack = new AsyncDisposableStack();
    const directory = await mkdtemp(join(tmpdir(), "commit-"));
    stack.defer(() => rm(directory, { recursive: true, force: true }));
    const pools = [west.pool(), east.pool()];
    for (const [point, nth] of phasesFrom(3)) {
      t.is(await runTeller(directory, [west, east], point, String(nth)), "SIGKILL", point);
      t.is(await runTeller(directory, [west, east]), "committed", point);
      await checkBooks(t, pools, `${point}, ${nth}`);
    }
  },
);

onPostgres("the total is unchanged when a server is killed at any phase [slow]", async (t) => {
  t.timeout(patienceMs);
  const { west, east } = await twoServers();
  await using stack = new AsyncDisposableStack();
  for (const [point, nth] of phasesFrom(1)) {
    const directory = await mkdtemp(join(tmpdir(), "commit-"));
    stack.defer(() => rm(directory, { recursive: true, force: true }));
    await using host = await createHost({ id: "teller", listen: "tcp://127.0.0.1:*", directory });
    let again: Promise<void> | undefined;
    const pools = { west: west.pool(), east: east.pool() };
    const trap = trapped(host, point, nth, () => {
      east.killNow();
      again = east.kill().then(() => east.start());
    });
    await using bank = await openBank(trap, pools);
    const outcomes = [(await bank.move()).status];
    t.not(again, undefined, `${point}, ${nth}: the point was not reached`);
    await again;
    while (outcomes.at(-1) !== "committed" || bank.coordinator.metrics().undelivered !== 0)
      outcomes.push((await bank.move(2_000)).status);
    await checkBooks(t, Object.values(pools), `${point}, ${nth}`);
    t.log(`${point}, ${nth}: ${outcomes.join(", ")}`);
  }
});

onPostgres("the example moves money until the balance is too low [slow]", async (t) => {
  t.timeout(patienceMs);
  const servers = await sharedServers();
  for (const server of servers) await server.pool().query("CREATE DATABASE example");
  const directory = temporaryFolder(t);
  const urls = servers.map(({ folder }) => `postgres://coterie@/example?host=${encodeURIComponent(folder)}`);
  const example = join(import.meta.dirname, "../../../examples/bank.ts");
  const { stdout } = await promisify(execFile)(process.execPath, [...process.execArgv, example, ...urls], {
    cwd: directory,
  });
  t.regex(stdout, /^1 committed \n2 committed \n3 aborted .*account_money_check.*\nsavings: 20\n20\n160\n$/);
});
