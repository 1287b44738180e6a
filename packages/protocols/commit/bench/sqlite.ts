// The baseline commits each file by itself, which is not atomic, and needs one sync for each file instead of two.
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { Bench } from "@coterie/bench";
import { createHost } from "@coterie/host";
import { createCoordinator, sqlite } from "../src/index.ts";

const update = "UPDATE account SET money = money + 1 WHERE id <= ?";
const rowsMax = 10_000;
const schema = `PRAGMA journal_mode = WAL; PRAGMA synchronous = EXTRA;
  CREATE TABLE account (id INTEGER PRIMARY KEY, money INTEGER);
  WITH RECURSIVE ids(id) AS (SELECT 1 UNION ALL SELECT id + 1 FROM ids WHERE id < ${rowsMax})
  INSERT INTO account SELECT id, 0 FROM ids`;

/** The CPU time of a transaction on one or two SQLite files. */
export async function compareSqlite(bench: Bench): Promise<void> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "commit-bench-"));
  using files = new DisposableStack();
  const open = (name: string): DatabaseSync => {
    const database = files.use(new DatabaseSync(join(folder.path, `${name}.db`)));
    database.exec(schema);
    return database;
  };
  const participants = ["west", "east"].map((name) => sqlite({ name, database: open(name) }));
  const statements = ["north", "south"].map((name) => open(name).prepare(update));
  const directory = join(folder.path, "node");
  await using host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory });
  await using coordinator = await createCoordinator(host, { participants });
  for (const rows of [1, rowsMax])
    for (const count of [1, 2]) {
      const transact = async (): Promise<void> => {
        const { status } = await coordinator.transaction(async (tx) => {
          for (const one of participants.slice(0, count)) await tx.on(one).query(update, [rows]);
        });
        if (status !== "committed") throw new Error(`A transaction was ${status}.`);
      };
      const plain = (): void => {
        for (const statement of statements.slice(0, count)) statement.run(rows);
      };
      const repetitions = rows === 1 ? 300 : 2;
      await bench.compare({
        case: `SQLite, ${count === 1 ? "one file" : "two files"}, ${rows === 1 ? "one row" : `${rows} rows`}`,
        unit: "µs",
        better: "lower",
        ours: () => microsEach(repetitions, transact),
        peers: { "node:sqlite": () => microsEach(repetitions, plain) },
      });
    }
}

async function microsEach(repetitions: number, work: () => unknown): Promise<number> {
  const before = process.cpuUsage();
  for (let i = 0; i < repetitions; i++) await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / repetitions;
}
