// Twenty callers move money, and enter each transfer in the table `ledger` of both databases. The process prints `ready`, each
// outcome and each event of damage. After SIGTERM, it finishes its transfers, and prints `idle`.
import { randomInt, randomUUID } from "node:crypto";
import { flushCompileCache } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { Pool } from "pg";
import { postgres } from "../../src/index.ts";
import { openTransfers } from "../support/transfers.ts";

const [folder, ...addresses] = process.argv.slice(2);
const paceMs = 400;

const databases = addresses.map((host, i) => {
  const pool = new Pool({ host, user: "coterie", database: "postgres" });
  pool.on("error", () => {});
  return postgres({ name: `db${i}`, pool });
});
const { coordinator } = await openTransfers("teller", databases, folder!);
coordinator.on("damage", ({ transaction }) => console.log("damage", transaction));
let isRunning = true;
process.once("SIGTERM", () => {
  isRunning = false;
});
flushCompileCache();
console.log("ready");

async function call(row: number): Promise<void> {
  while (isRunning) {
    const [id, amount] = [randomUUID(), randomInt(-1_000, 1_000)];
    const { status } = await coordinator.transaction(
      async (tx) => {
        for (const [i, database] of databases.entries())
          await tx
            .on(database)
            .query(
              "WITH entry AS (INSERT INTO ledger VALUES ($1)) UPDATE transfer SET money = money + $2 WHERE id = $3",
              [id, i === 0 ? -amount : amount, row],
            );
      },
      { answer: row % 2 === 0 ? "decided" : "everywhere" },
    );
    console.log(status, id);
    // The callers begin together, so that a light load still has many transfers under way at one moment.
    await sleep(paceMs - (performance.now() % paceMs));
  }
}

await Promise.all(Array.from({ length: 20 }, (_, row) => call(row)));
while (coordinator.metrics().undelivered !== 0) await sleep(20);
console.log("idle");
