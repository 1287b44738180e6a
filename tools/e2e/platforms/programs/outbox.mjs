import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { openCluster } from "@coterie/cluster";
import { openSqliteOutbox } from "@coterie/outbox";

const cluster = await openCluster();
const queues = await cluster.queues();
const database = new DatabaseSync("shop.db");
const outbox = await openSqliteOutbox(database);
const relay = outbox.relay(cluster.host, { queues });
for (const end of ["ROLLBACK", "COMMIT"]) {
  database.exec("BEGIN");
  outbox.put(database, "orders", end);
  database.exec(end);
}
const message = await (await queues.open("orders")).get();
assert.equal(message.body, "COMMIT");
await message.acknowledge();
await relay[Symbol.asyncDispose]();
await cluster.close();
