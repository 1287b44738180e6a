// One copy of a program that moves money from PostgreSQL to MySQL, and enters each transfer in the table `ledger` of both. It
// prints `ready` and each outcome. After SIGTERM, it finishes its transfers and prints `idle`. After SIGINT, it closes.
import { randomInt, randomUUID } from "node:crypto";
import { once } from "node:events";
import { flushCompileCache } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createPool } from "mysql2/promise";
import { Pool } from "pg";
import { createCoordinator, mysql, postgres } from "../../src/index.ts";

const { id, peers, directory, deployment, pg, my, firstRow } = JSON.parse(process.argv[2]!);
// There are as many callers as connections, so a dead copy's locks can block a whole pool.
const callers = 3;

const pools = [new Pool({ ...pg, max: callers }), createPool({ ...my, connectionLimit: callers })];
pools[0].on("error", () => {});
const databases = [
  postgres({ name: "west", pool: pools[0], deployment }),
  mysql({ name: "east", pool: pools[1], deployment }),
];
const host = await createHost({ id, listen: peers[id], directory, peers });
const voters = Object.keys(peers);
const coordinator = await createCoordinator(host, {
  participants: databases,
  termination: "replicated",
  log: createRaft,
  voters,
});
coordinator.on("damage", ({ transaction }) => console.log("damage", transaction));
let isRunning = true;
process.once("SIGTERM", () => {
  isRunning = false;
});
flushCompileCache();
console.log("ready");

async function call(): Promise<void> {
  while (isRunning) {
    const [transfer, amount, row] = [randomUUID(), randomInt(1, 1_000), firstRow + randomInt(6)];
    const { status } = await coordinator.transaction(async (tx) => {
      for (const [i, database] of databases.entries()) {
        await tx.on(database).query(`INSERT INTO ledger VALUES ('${transfer}')`);
        await tx
          .on(database)
          .query(`UPDATE transfer SET money = money + ${i === 0 ? -amount : amount} WHERE id = ${row}`);
      }
    });
    console.log(status, transfer);
    await sleep(randomInt(40));
  }
}

await Promise.all(Array.from({ length: callers }, call));
const interrupted = once(process, "SIGINT");
console.log("idle");
await interrupted;
await coordinator.close();
await host.close();
await Promise.all(pools.map((pool) => pool.end()));
