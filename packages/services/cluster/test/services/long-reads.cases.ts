import test from "ava";
import { openCluster } from "../../src/index.ts";

/** Repeats a call until the event loop has turned during it. A call that never lets the loop turn is repeated to the limit. */
async function turnsWithin(limit, call) {
  let hasTurned = false;
  setImmediate(() => (hasTurned = true));
  for (let count = 0; count < limit && !hasTurned; count++) await call();
  return hasTurned;
}

test.serial("on a single node, loops of reads and a backup let the event loop turn [slow]", async (t) => {
  await using cluster = await openCluster({ inMemory: true });
  const { store, tasks } = await cluster.services(["store", "tasks"]);
  await tasks.addAll(Array.from({ length: 1_000 }, (_, input) => ({ name: "mail", input })));
  const page = () => tasks.search({ name: "mail", status: "waiting", limit: 1_000 });
  t.true(await turnsWithin(500, () => Promise.all([page(), page()])));

  for (let i = 0; i < 40; i++) await store.put(`key/${i}`, "x".repeat(500_000));
  const chunks = cluster.backup()[Symbol.asyncIterator]();
  await chunks.next();
  t.true(await turnsWithin(1_000, () => chunks.next()));
  await chunks.return();
});

test.serial("a read that waits for its turn fails when the node closes [slow]", async (t) => {
  const cluster = await openCluster({ inMemory: true, log: () => {} });
  const store = await cluster.store();
  // A single node answers without I/O, so the event loop only turns while a read waits for that.
  const closed = new Promise((resolve) => setImmediate(() => resolve(cluster.close())));
  const readForever = async () => {
    for (;;) await store.get("key");
  };
  await t.throwsAsync(readForever, { name: "StoppedError" });
  await closed;
  await t.throwsAsync(store.get("key"), { name: "StoppedError" });
});
