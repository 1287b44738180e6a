import test from "ava";
import { writeBackup } from "../../src/backup/format/backup-file.ts";
import { checkBackup } from "../../src/index.ts";
import { addressOf, began, founders, greeting, hold, Nodes, together } from "../support/nodes.ts";

const take = async (cluster, wait) => Buffer.concat(await Array.fromAsync(cluster.backup(wait)));
const source = (bytes) =>
  async function* () {
    yield bytes;
  };

async function restored(bytes, ids = ["a"]) {
  const nodes = new Nodes("restored", ids);
  await nodes.start("a", { founders: ["a"], restore: source(bytes), steadyMs: 0 });
  await nodes.world.until(() => nodes.world.node("a") || nodes.world.failures.length > 0, 10_000);
  return nodes;
}

test("a backup has all services, and a new cluster grows from it [slow]", async (t) => {
  const old = await began("all services");
  await old.ask("a", async (cluster) => {
    await (await cluster.tasks()).add("mail", "to ada");
    await (await cluster.documents()).use("notes", (text) => text.insert(0, "milk"));
    await hold(cluster, "held");
  });
  const bytes = await old.ask("c", take);
  t.deepEqual((await checkBackup(source(bytes)())).services, [
    "store",
    "queues",
    "documents",
    "coordination",
  ]);
  const nodes = await restored(bytes, founders);
  for (const id of ["b", "c"]) await nodes.start(id, { founders: [], seeds: [addressOf("a")], steadyMs: 0 });
  await nodes.up("b", "c");
  await nodes.ask("c", (cluster) => cluster.ready());
  await nodes.world.runFor(5_000);
  const seen = await nodes.ask("a", async (cluster) => {
    await (await cluster.store()).put("later", "kept");
    return (await cluster.coordination()).withLock("held", () => "locked again", { timeoutMs: 60_000 });
  });
  t.is(seen, "locked again");
  nodes.world.crash("a");
  t.is(await nodes.ask("c", greeting), "hello");
  t.is(await nodes.ask("c", async (cluster) => (await cluster.documents()).use("notes", String)), "milk");
  const mail = (cluster) =>
    new Promise((resolve) =>
      cluster.tasks().then((tasks) => tasks.work("mail", ({ input }) => resolve(input))),
    );
  t.is(await nodes.ask("b", mail), "to ada");
  await nodes.start("a");
  await nodes.up("a");
  const later = await nodes.ask("a", async (cluster) => (await cluster.store()).get("later"));
  t.is(later.value, "kept", "a second start does not restore again");
});

test("under load, a backup has the store and the queues at one moment [slow]", async (t) => {
  const old = await began("one moment", [...founders, "d"]);
  await old.start("d", { founders: [], seeds: [addressOf("a")] });
  await old.up("d");
  await old.ask("a", (cluster) => cluster.queues());
  let done = 0;
  old.world.on("a", async (cluster) => {
    const [store, queue] = [await cluster.store(), await (await cluster.queues()).open("orders")];
    for (;;) {
      await store.put("orders", String(done + 1));
      await queue.put(done + 1);
      done++;
    }
  });
  // The node that takes the backup gets everything late.
  old.world.disturb({ pairs: [["b", "d"]], factor: 100 });
  for (const id of ["d", "b", "d", "a"]) {
    await old.ask("a", (cluster) => cluster.transferLeadership({ group: "cluster", to: "b" }));
    await old.ask("a", (cluster) => cluster.transferLeadership({ group: "queues", to: "c" }));
    const before = done;
    const nodes = await restored(await old.ask(id, take));
    const [stored, queued] = await nodes.ask("a", async (cluster) => [
      Number((await (await cluster.store()).get("orders")).value),
      (await (await (await cluster.queues()).open("orders")).counts()).ready,
    ]);
    t.true(queued >= before && [queued, queued + 1].includes(stored), `${before}, ${stored}, ${queued}`);
  }
});

test("a backup that is abandoned, or that has no majority, leaves the node working", async (t) => {
  const nodes = await began("abandoned");
  await nodes.ask("a", async (cluster) => {
    for await (const _ of cluster.backup()) break;
  });
  const mend = nodes.world.partition(["a"], ["b", "c"]);
  await nodes.world.runFor(5_000);
  await t.throwsAsync(
    nodes.ask("a", (cluster) => take(cluster, { timeoutMs: 2_000 })),
    { name: "TimeoutError" },
  );
  mend();
  await nodes.ask("a", async (cluster) => (await cluster.store()).put("greeting", "again"));
  t.is(await (await restored(await nodes.ask("a", take))).ask("a", greeting), "again");
});

test("a restore is refused next to a running cluster that did not begin from a backup", async (t) => {
  const nodes = await began("refused", [...founders, "d"]);
  const restore = source(await nodes.ask("a", take));
  for (const list of [["d"], ["a", "b", "d"]]) {
    await nodes.start("d", { ...together, founders: list, restore });
    await nodes.world.runFor(8_000);
  }
  t.deepEqual(
    nodes.world.failures.map(({ error }) => error.code),
    ["CLUSTER_BACKUP", "CLUSTER_BACKUP"],
  );
});

test("a backup with a changed, missing or added byte is refused", async (t) => {
  const parts = async function* (size) {
    yield { document: "d", chunks: [new Uint8Array(0), new Uint8Array(size).fill(7)] };
  };
  const write = async (size) =>
    Buffer.concat(
      await Array.fromAsync(writeBackup({ cluster: "c", takenAt: 1, services: [] }, parts(size))),
    );
  const codeOf = (bytes) =>
    checkBackup(source(bytes)()).then(
      ({ bytes: count }) => count,
      ({ code }) => code,
    );
  const large = await write(2 ** 21 + 1);
  t.is(await codeOf(large), large.length);
  const bytes = await write(10);
  const wrong = [...bytes.keys()].flatMap((at) => [bytes.subarray(0, at), bytes.with(at, bytes[at] ^ 1)]);
  const codes = await Promise.all([...wrong, Buffer.concat([bytes, Buffer.of(0)])].map(codeOf));
  t.deepEqual(new Set(codes), new Set(["CLUSTER_BACKUP"]));
});
