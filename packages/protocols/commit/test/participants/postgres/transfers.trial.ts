// Two PostgreSQL servers, pools of 10, two coordinators and 200 callers. A tenth of the transfers use one of ten shared rows.

import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { needs, temporaryFolder } from "@coterie/test-support";
import { postgresPrograms, sharedServers, stopSharedServers } from "@coterie/test-support/postgres-server";
import test from "ava";
import { postgres } from "../../../src/index.ts";
import { createAccounts, openTransfers } from "../../support/transfers.ts";

test.after.always(stopSharedServers);

needs(
  "PostgreSQL",
  postgresPrograms,
  test.serial,
)("transfers in both directions commit, and twenty stops leave nothing prepared", async (t) => {
  const folder = temporaryFolder(t);
  const servers = await sharedServers();
  const admins = servers.map((server) => server.pool(1));
  await Promise.all(admins.map(createAccounts));
  const total = async (query: string) =>
    (await Promise.all(admins.map((pool) => pool.query(query)))).reduce(
      (sum, { rows }) => sum + Number(rows[0].n),
      0,
    );
  const pools = [0, 1].map(() => servers.map((server) => server.pool(10)));

  /** Closes the nodes under load. Resolves with the commits per second. */
  async function round(directions: number, ms: number): Promise<number> {
    const nodes = await Promise.all(
      pools.map((own, n) =>
        openTransfers(
          `n${n}`,
          own.map((pool, i) => postgres({ name: `db${i}`, pool })),
          join(folder, `${n}`),
        ),
      ),
    );
    let [isRunning, committed] = [true, 0];
    const began = performance.now();
    const callers = Array.from({ length: 200 }, async (_, caller) => {
      while (isRunning) {
        const row = Math.random() < 0.1 ? 200 + Math.floor(Math.random() * 10) : caller;
        const outcome = await nodes[caller % 2]!.move(row, Math.floor(Math.random() * directions));
        if (isRunning) t.like(outcome, { status: "committed", error: undefined });
        committed++;
      }
    });
    do await sleep(ms);
    while (committed === 0);
    isRunning = false;
    const rate = (1_000 * committed) / (performance.now() - began);
    await Promise.all([...nodes.map((node) => node[Symbol.asyncDispose]()), ...callers]);
    t.is(await total("SELECT count(*) AS n FROM pg_prepared_xacts"), 0);
    t.is(await total("SELECT sum(money) AS n FROM transfer"), 0);
    return rate;
  }

  for (let stop = 0; stop < 20; stop++) await round(2, 200);
  let [one, both] = [0, 0];
  for (let pair = 0; pair < 3; pair++) {
    one += (await round(1, 2_000)) / 3;
    both += (await round(2, 2_000)) / 3;
  }
  t.log(
    `one direction: ${Math.round(one)}/s, both: ${Math.round(both)}/s (${Math.round((100 * both) / one)} %)`,
  );
});
