// A node for backup.trial.ts. Under load, it prints the number of writes that were acknowledged without a hole, and the time.
import { writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { openCluster } from "../../src/index.ts";

const [role, options] = process.argv.slice(2);
await using cluster = await openCluster({ ...JSON.parse(options), log: () => {} });
const { store, queues } = await cluster.services(["store", "queues"]);
const queue = await queues.open("orders");
const acknowledged = new Set<number>();
let [begun, done, isPrinting] = [0, 0, false];

function print() {
  isPrinting = false;
  writeSync(1, `${done} ${Date.now()}\n`);
}

async function write() {
  for (const value = "x".repeat(1_000); ;) {
    const number = begun++;
    await store.put(`order/${String(number).padStart(9, "0")}`, value);
    acknowledged.add(number);
    while (acknowledged.delete(done)) done++;
    if (!isPrinting) setImmediate(print);
    isPrinting = true;
    if (number % 100 === 0) await queue.put(number);
  }
}

if (role === "load") await Promise.all(Array.from({ length: 64 }, write));
for (let i = 0; i < 200; i++) await store.put(`large/${i}`, "x".repeat(400_000));
// The writes may end before the first base is uploaded.
const written = Date.now();
while (Date.now() - cluster.status().backup.ageMs <= written) await sleep(50);
