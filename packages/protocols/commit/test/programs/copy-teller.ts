// One copy of a program that moves money from PostgreSQL to MySQL, and enters each transfer in the table `ledger` of both. It
// prints each outcome, and obeys the lines of its input. When the input ends, it closes, even during its transfers.
import { randomInt, randomUUID } from "node:crypto";
import { flushCompileCache } from "node:module";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { createPool } from "mysql2/promise";
import { Pool } from "pg";
import { createCoordinator, mysql, postgres } from "../../src/index.ts";

const { id, peers, directory, deployment, pg, my, firstRow } = JSON.parse(process.argv[2]!);
// There are as many callers as connections, so a dead copy's locks can block a whole pool.
const callers = 3;

const [west, east] = [new Pool({ ...pg, max: callers }), createPool({ ...my, connectionLimit: callers })];
west.on("error", () => {});
const databases = [
  postgres({ name: "west", pool: west, deployment }),
  mysql({ name: "east", pool: east, deployment }),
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
flushCompileCache();

let isWorking = false;
async function call(): Promise<void> {
  while (isWorking) {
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
    await sleep(randomInt(300));
  }
}

const times = <Result>(act: () => Promise<Result>): Promise<Result[]> =>
  Promise.all(Array.from({ length: callers }, act));

/** Holds all connections of each pool at once. MySQL refuses this statement within a transaction. */
async function takeAllConnections(): Promise<void> {
  for (const client of await times(() => west.connect())) client.release();
  for (const connection of await times(() => east.getConnection())) {
    await connection.query("SET TRANSACTION READ WRITE");
    connection.release();
  }
}

let calls: Promise<unknown> | undefined;
for await (const order of createInterface(process.stdin)) {
  isWorking = order === "work";
  if (order === "work") calls = times(call);
  if (order === "rest") await calls;
  if (order === "count") await takeAllConnections();
  console.log("done", order);
}
isWorking = false;
await coordinator.close();
await host.close();
await Promise.all([west.end(), east.end()]);
console.log("closed");
