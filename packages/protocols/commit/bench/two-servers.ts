import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Bench } from "@coterie/bench";
import { createHost } from "@coterie/host";
import { PostgresServer, postgresPrograms } from "@coterie/test-support/postgres-server";
import type { Pool } from "pg";
import { createCoordinator, postgres } from "../src/index.ts";
import { DecisionFile } from "./decision-file.ts";
import { load } from "./load.ts";

type Answer = "everywhere" | "decided";

const update = "UPDATE account SET money = money + $1 WHERE id = $2";

/** Both servers prepare, then both commit. Without `decisions`, the outcome is unknown after a crash. */
async function byHand(
  pools: readonly Pool[],
  client: number,
  name: string,
  decisions?: DecisionFile,
): Promise<void> {
  const connections = await Promise.all(pools.map((pool) => pool.connect()));
  const all = (text: string, values?: unknown[]) =>
    Promise.all(connections.map((connection) => connection.query(text, values)));
  await all("BEGIN");
  await all(update, [1, client]);
  await all(`PREPARE TRANSACTION '${name}'`);
  if (decisions) await decisions.store(name);
  await all(`COMMIT PREPARED '${name}'`);
  for (const connection of connections) connection.release();
}

/** Compares the same transactions on two servers, with a durable coordinator and by hand. */
export async function compareTwoServers(
  bench: Bench,
  clientCounts: readonly number[],
  answers: readonly Answer[],
): Promise<void> {
  if (postgresPrograms === undefined)
    return bench.note("PostgreSQL is skipped: initdb was not found (Debian: install postgresql).");
  const directory = await mkdtemp(join(tmpdir(), "commit-bench-"));
  await using stack = new AsyncDisposableStack();
  stack.defer(() => rm(directory, { recursive: true, force: true }));
  const servers = await Promise.all([1, 2].map(() => PostgresServer.create({ fsync: "on" })));
  for (const server of servers) stack.use(server);
  const pools = servers.map((server) => server.pool(64));
  for (const pool of pools)
    await pool.query("CREATE TABLE account AS SELECT id, 0 AS money FROM generate_series(0, 63) AS id");
  for (const pool of pools) await pool.query("ALTER TABLE account ADD PRIMARY KEY (id)");
  const host = stack.use(
    await createHost({ id: "bank", listen: "tcp://127.0.0.1:*", directory: join(directory, "host") }),
  );
  const [west, east] = pools.map((pool, i) => postgres({ name: `server-${i}`, pool }));
  const coordinator = stack.use(await createCoordinator(host, { participants: [west!, east!] }));
  const ours = async (client: number, answer: Answer): Promise<void> => {
    const { status } = await coordinator.transaction(
      (tx) => Promise.all([west!, east!].map((server) => tx.on(server).query(update, [1, client]))),
      { answer },
    );
    if (status !== "committed") throw new Error(`A transaction was ${status}.`);
  };
  let serial = 0;
  const decisions = stack.use(await DecisionFile.create(join(directory, "decisions")));
  const stored = (client: number): Promise<void> => byHand(pools, client, `by-hand-${serial++}`, decisions);
  const unstored = (client: number): Promise<void> => byHand(pools, client, `by-hand-${serial++}`);
  // Opens the connections, and gets the code compiled.
  await load(16, (client) => ours(client, "everywhere"), 3_000);
  await load(16, stored, 3_000);
  for (const clients of clientCounts)
    for (const answer of answers)
      await bench.compare({
        case: `two PostgreSQL servers, ${clients} clients, answered when ${answer === "decided" ? "decided" : "committed everywhere"}`,
        unit: "transactions/s",
        better: "higher",
        rounds: 5,
        ours: async () => (await load(clients, (client) => ours(client, answer))).perSecond,
        peers: { "by hand, decision stored": async () => (await load(clients, stored)).perSecond },
        others: { "by hand, decision not stored": async () => (await load(clients, unstored)).perSecond },
      });
  const reading = async (client: number, lock: string): Promise<void> => {
    const { status } = await coordinator.transaction(async (tx) => {
      const all = (text: string, values: unknown[]) =>
        Promise.all([west!, east!].map((server) => tx.on(server).query(text, values)));
      await all(`SELECT money FROM account WHERE id = $1 ${lock}`, [client]);
      await all(update, [1, client]);
    });
    if (status !== "committed") throw new Error(`A transaction was ${status}.`);
  };
  for (const clients of clientCounts) {
    const rate = async (lock: string): Promise<number> =>
      (await load(clients, (client) => reading(client, lock))).perSecond;
    await bench.compare({
      case: `two PostgreSQL servers, ${clients} clients, a plain read before each write`,
      unit: "transactions/s",
      better: "higher",
      rounds: 5,
      ours: () => rate(""),
      peers: {},
      others: { "with FOR UPDATE": () => rate("FOR UPDATE") },
    });
  }
}
