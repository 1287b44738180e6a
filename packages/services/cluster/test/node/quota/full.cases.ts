import { connectTasks, defineWorkflow, runsOf } from "@coterie/objects/workflows";
import { setLimit, shardsOf } from "@coterie/store/internal/face";
import test from "ava";
import { codeOf, Nodes, sleep } from "../../support/nodes.ts";

const MiB = 2 ** 20;
const text = (kB) => "x".repeat(kB * 1_000);
const refuse = { whenFull: "refuse" };

/** One node whose store and queues have 1 MiB each. The reserves have 2 MiB. */
async function small(seed, shards = 1) {
  const nodes = new Nodes(seed, ["a"]);
  await nodes.start("a", { founders: ["a"], store: { shards }, log() {} });
  await nodes.up("a");
  const ask = (act) =>
    nodes.ask("a", async (node) =>
      act({ node, store: await node.store(), queues: await node.queues(), tasks: await node.tasks() }),
    );
  await ask(async ({ store, queues }) => {
    await queues.setLimit(MiB);
    if (shards === 1) await setLimit(store, MiB);
    for (const [i, shard] of shardsOf(store).entries())
      await shard.propose({ type: "limit", bytesMax: i === 0 ? MiB : 1 });
  });
  const restart = async () => {
    nodes.world.crash("a");
    await nodes.start("a");
    await nodes.up("a");
  };
  return { nodes, ask, restart };
}

/** Returns how many calls have succeeded before the service was full. */
async function fill(add) {
  for (let count = 0; count < 500; count++) {
    const code = await codeOf(add(count));
    if (/_FULL|_LIMIT/.test(code)) return count;
    if (code !== "done") throw new Error(code);
  }
  throw new Error("Nothing was refused.");
}

test("full: a pipeline that grows beyond the reserve drains, while a producer keeps pushing [slow]", async (t) => {
  const { nodes, ask } = await small("pipeline");
  let [mails, peak] = [0, 0];
  const orders = await ask(async ({ node, tasks, queues }) => {
    const orders = await fill(() => tasks.add("order", text(90), refuse));
    for (let i = 0; i < 20; i++) void codeOf(tasks.add("other", text(90)));
    await tasks.work("order", () => tasks.add("invoice", text(300)));
    await sleep(node, 1_000);
    t.true(queues.metrics().usedBytes > 2.2 * MiB, "the first stage has filled the shared reserve");
    await tasks.work("mail", () => {
      peak = Math.max(peak, queues.metrics().usedBytes);
      mails++;
    });
    await tasks.work("invoice", () => tasks.run("mail", text(400)));
    return orders;
  });
  t.true(await nodes.world.until(() => mails === orders, 8_000));
  t.true(peak < 3 * MiB);
});

test("full: handlers write after a restart, although the limits are far below the data [slow]", async (t) => {
  const { nodes, ask, restart } = await small("fallen");
  await ask(async ({ tasks, store, queues }) => {
    await Promise.all([setLimit(store, 4 * MiB), queues.setLimit(4 * MiB)]);
    await fill((i) => store.put(`key ${i}`, text(500)));
    await fill(() => tasks.add("job", text(500), refuse));
    await Promise.all([setLimit(store, 1_000), queues.setLimit(1_000)]);
  });
  await restart();
  const counts = [];
  await ask(async ({ node, tasks, store, queues }) => {
    t.is(await codeOf(store.put("new", "")), "STORE_LIMIT");
    t.is(await codeOf(tasks.add("job", "", refuse)), "QUEUE_FULL");
    await tasks.every("report", "0 0 * * *", null, { stored: true }).ready;
    await tasks.work("job", async () => {
      for (const limit of [2_000, 3_000]) {
        counts.push(await fill((i) => store.put(`${limit} ${i}`, text(500))));
        counts.push(await fill(() => tasks.add("job", text(500), refuse)));
        await Promise.all([setLimit(store, limit), queues.setLimit(limit)]);
      }
      counts.push(await codeOf(store.txn({ do: [{ delete: "key 0" }, { put: "moved", value: text(499) }] })));
      await sleep(node, 60_000);
    });
  });
  await nodes.world.until(() => counts.length === 5, 8_000);
  t.deepEqual(counts, [2, 3, 0, 0, "done"], "a further limit grants no further reserve");
});

test("full: a handler adds to its own full queue", async (t) => {
  const { ask } = await small("own");
  await ask(async ({ tasks }) => {
    await tasks.configure("job", { bytesMax: 2_000 });
    await tasks.work("job", ({ input }) => input[0] === "x" && codeOf(tasks.add("job", [input], refuse)));
    t.is(await tasks.run("job", text(1)), "done");
  });
});

test("full: failed jobs leave room for other names, and each advice works", async (t) => {
  const { ask } = await small("failed");
  await ask(async ({ node, tasks, queues }) => {
    await tasks.configure("bad", { attemptsMax: 1 });
    await tasks.work("bad", () => Promise.reject(new Error("no")), { onError() {} });
    const fail = () => fill(() => tasks.add("bad", text(100), refuse).then(() => sleep(node, 200)));
    t.is(await fail(), 3);
    await tasks.add("good", text(100), refuse);
    const dead = await queues.open("bad.dead", { bytesMax: 450_000 });
    t.is(await fail(), 2);
    await dead.purge();
    await tasks.configure("bad.dead", { ttlMs: 5_000 });
    t.is(await fail(), 5);
    await sleep(node, 6_000);
    t.like(await dead.counts(), { bytes: 0, expired: 5 });
  });
});

for (const shards of [1, 2])
  test(`full: the oldest finished runs of ${shards} shards are deleted, except an awaited one, and their ids stay taken [slow]`, async (t) => {
    const { nodes, ask } = await small("finished", shards);
    await ask(async ({ node, store }) => {
      const report = defineWorkflow({
        keepMs: 120_000,
        async run(run) {
          await run.sleep("pause", 100);
          await run.step("fetch", () => text(60));
        },
      });
      const objects = await node.objects({ report });
      await objects.get("report", "awaited").start();
      // The first call of `result`, from a caller that is then cut off.
      await objects.call("report", "awaited", "_summary", [true]);
      const ids = Array.from({ length: 25 }, (_, i) => String(10 + i));
      for (const id of ids) {
        await objects.get("report", id).start();
        await runsOf(objects).result("report", id);
      }
      const kept = await objects.list("report");
      t.true(kept.length > 10 && kept.length < 20);
      t.deepEqual(kept, [...ids.slice(1 - kept.length), "awaited"]);
      await sleep(node, 3_000);
      t.true((await fill((i) => store.put(`${i}`, text(100)).then(() => sleep(node, 1_100)))) >= 9);
      await store.delete({ from: "0", to: ":" });
      t.false(await objects.get("report", "10").start());
      await sleep(node, 50_000);
      t.false(await objects.get("report", "10").start());
      await sleep(node, 80_000);
      const { entries } = await store.range({ prefix: "$objects/" });
      t.deepEqual(
        entries.filter(({ key }) => /report.*10(\0|$)/.test(key)),
        [],
      );
      t.true(await objects.get("report", "10").start());
    });
    t.is(nodes.warnings.filter((line) => line.includes("oldest finished runs")).length, 1);
  });

test("full: runs that together outgrow the reserve end after a restart, with their tasks and children [slow]", async (t) => {
  const { ask, restart } = await small("runs");
  const child = defineWorkflow({ run: (run) => run.step("count", () => 1) });
  const order = defineWorkflow({
    async run(run) {
      await run.waitForEvent("paid");
      for (const name of ["a", "b", "c"]) await run.step(name, () => text(50));
      return (await run.task("ship", null)) + (await run.child("count", "child"));
    },
  });
  const count = await ask(async ({ node, tasks }) => {
    const objects = await node.objects({ order, child });
    await fill((i) => tasks.add("other", text(i < 10 ? 100 : 2), refuse));
    return fill((i) => objects.get("order", `${i}`).start(text(60)));
  });
  await restart();
  await ask(async ({ node, tasks }) => {
    const objects = await node.objects({ order, child });
    await connectTasks(objects, tasks);
    await tasks.work("ship", () => 1);
    t.true(await objects.get("order", "0").cancel());
    const ids = Array.from({ length: count - 1 }, (_, i) => `${i + 1}`);
    const end = (id) =>
      objects
        .get("order", id)
        .send("paid")
        .then(() => runsOf(objects).result("order", id, { timeoutMs: 90_000 }));
    t.deepEqual(await Promise.all(ids.map(end)), Array(16).fill(2));
  });
});

test("full: a lower rememberMs frees the room of remembered ids", async (t) => {
  const { ask } = await small("ids");
  await ask(async ({ node, queues }) => {
    await queues.setLimit(2_000);
    const queue = await queues.open("q");
    const put = (i) => queue.put(0, { id: `${i}${text(0.2)}`, ...refuse }).then(() => queue.purge());
    const count = await fill(put);
    await queues.open("q", { rememberMs: 1_000 });
    await sleep(node, 11_000);
    t.is(await codeOf(put(count)), "done");
  });
});

test("full: a finished child stays while its parent has no worker, and an alarm grows its object", async (t) => {
  const { ask, restart } = await small("parent");
  const child = defineWorkflow({ run: (run) => run.sleep("pause", 5_000).then(() => 7) });
  const parent = defineWorkflow({ run: (run) => run.child("count", "child") });
  const timer = {
    initial: "",
    methods: { set: (object) => object.setAlarm({ afterMs: 5_000 }), size: ({ state }) => state.length },
    onAlarm: (object) => void Object.assign(object, { state: text(60) }),
  };
  await ask(async ({ node, store }) => {
    const objects = await node.objects({ parent, child, timer });
    await objects.get("parent", "p").start();
    await objects.get("timer", "t").set();
    await fill((i) => store.put(`${i}`, text(50)));
  });
  await restart();
  await ask(async ({ node }) => {
    const objects = await node.objects({ child, timer });
    await sleep(node, 15_000);
    t.is(await objects.get("timer", "t").size(), 60_000);
  });
  await restart();
  t.is(
    await ask(async ({ node }) =>
      runsOf(await node.objects({ parent, child })).result("parent", "p", { timeoutMs: 30_000 }),
    ),
    7,
  );
});

test("full: a read succeeds although the write that shares its commit is refused", async (t) => {
  const { ask } = await small("read");
  const methods = { grow: (object) => void object.state.push(text(200)), size: ({ state }) => state.length };
  await ask(async ({ node, store }) => {
    const list = (await node.objects({ list: { initial: [], methods } })).get("list", "l");
    await fill((i) => store.put(`${i}`, text(100)));
    t.deepEqual(await Promise.all([codeOf(list.grow()), list.size()]), ["OBJECTS_LIMIT", 0]);
  });
});
