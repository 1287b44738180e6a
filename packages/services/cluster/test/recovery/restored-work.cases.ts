// A restore or a recovery must not let new work pass for lost work.
import { writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { connectTasks, defineWorkflow, runsOf } from "@coterie/objects/workflows";
import { temporaryFolder } from "@coterie/test-support";
import test, { type ExecutionContext } from "ava";
import { openCluster, recoverCluster } from "../../src/index.ts";

async function folders(t: ExecutionContext) {
  const folder = temporaryFolder(t);
  const at = (name: string): string => join(folder, name);
  const start = (name: string, options = {}) =>
    openCluster({
      id: "a",
      listen: "tcp://127.0.0.1:*",
      directory: at(name),
      steadyMs: 0,
      log: () => {},
      ...options,
    });
  const backUp = async (cluster, name = "backup") => {
    await writeFile(at(name), cluster.backup());
    return { restore: at(name) };
  };
  return { at, start, backUp };
}

/** A new job id, revision and fencing token. */
async function numbersOf(cluster): Promise<number[]> {
  const { tasks, store, coordination } = await cluster.services(["tasks", "store", "coordination"]);
  await store.put("key", "value");
  const token = await coordination.withLock("lock", ({ token }) => token);
  return [await tasks.add("job", null), (await store.get("key")).revision, token];
}

function expectGrowth(t: ExecutionContext, all: number[][]): void {
  for (const [i, numbers] of all.slice(1).entries())
    t.true(
      numbers.every((number, kind) => number > all[i][kind] + 100),
      JSON.stringify(all),
    );
}

test("numbers are not used again, in services that the backup lacks, after a second restore, or with shards [slow]", async (t) => {
  const { start, backUp } = await folders(t);
  const all: number[][] = [];
  const use = async (cluster) => {
    all.push(await numbersOf(cluster));
    await cluster.close();
  };
  const first = await start("first");
  const empty = await backUp(first);
  await use(first);
  // The services are first opened after a restart.
  await (await start("second", empty)).close();
  await use(await start("second"));
  const third = await start("third", { ...empty, store: { shards: 2 } });
  await numbersOf(third);
  const full = await backUp(third, "full");
  await use(third);
  await use(await start("fourth", full));
  expectGrowth(t, all);
});

test("a survivor does not use the numbers that it has missed [slow]", async (t) => {
  const { at, start } = await folders(t);
  const first = await start("a");
  const second = await start("b", { id: "b", seeds: [first.host.transport.address] });
  await numbersOf(first);
  await second.ready();
  await second.close({ timeoutMs: 500 });
  const lost = await numbersOf(first);
  await first.close({ timeoutMs: 500 });
  await recoverCluster({ directory: at("b"), acceptLoss: true });
  await using survivor = await start("b", { id: "b" });
  expectGrowth(t, [lost, await numbersOf(survivor)]);
});

test("work in a backup keeps its keys, new work gets others, and readers learn that their positions are void [slow]", async (t) => {
  const { start, backUp } = await folders(t);
  const keyOf = async ({ idempotencyKey, write }) => {
    await write("chunk");
    return idempotencyKey;
  };
  const child = defineWorkflow({ run: (run) => run.step("charge", keyOf) });
  const order = defineWorkflow({
    run: async (run) => {
      await run.waitForEvent("go");
      return [
        await run.step("charge", keyOf),
        await run.task("charge", null),
        await run.child("child", child, null),
      ];
    },
  });
  const logger = { info() {}, warn() {}, error() {} };
  const first = await start("first");
  const ids = [await (await first.tasks()).add("charge", 1)];
  // A stored job may have this form.
  ids.push(await (await first.queues()).existing("charge").put({ input: 1 }));
  await (await first.objects({ order, child })).get("order", "1").start(null);
  const backup = await backUp(first);
  const finish = async (cluster, cursors = []) => {
    const [tasks, objects] = [await cluster.tasks(), await cluster.objects({ order, child })];
    await connectTasks(objects, tasks);
    await tasks.work("charge", keyOf);
    await objects.get("order", "1").send("go", null);
    const old = [
      ...(await Promise.all(ids.map((id) => tasks.result(id)))),
      ...(await runsOf(objects).result("order", "1")),
    ];
    const read = ([job, run]) =>
      Promise.all(
        [tasks.stream(ids[0], { after: job }), runsOf(objects).stream("order", "1", { after: run })].map(
          (one) => Array.fromAsync(one),
        ),
      );
    const streams = await read(cursors);
    const ends = streams.map((events) => events.at(-1).cursor);
    t.deepEqual(await read(ends), [[], []]);
    return { old, added: await tasks.run("charge", 1), ends, types: streams.flat().map(({ type }) => type) };
  };
  const before = await finish(first);
  const { revision } = await first.store();
  const { revision: written } = await (await first.coordination()).files.write("/lost", "");
  await first.close();
  await using second = await start("second", { ...backup, logger });
  const after = await finish(second, before.ends);
  t.deepEqual(after.old, before.old);
  t.is(new Set([...before.old, before.added, after.added]).size, 7);
  t.deepEqual(after.types, ["restart", "chunk", "gap", "chunk"]);
  const store = await second.store();
  await store.put("key", "value");
  await t.throwsAsync(store.watch("key", { from: revision + 1 }).next(), { code: "STORE_COMPACTED" });
  const { files } = await second.coordination();
  await t.throwsAsync(Array.fromAsync(files.watch("/", { from: written })), { name: "WatchBehindError" });
  await second.close();
  await using restarted = await start("second", { logger });
  await t.throwsAsync((await restarted.store()).get("key", { revision }), { code: "STORE_COMPACTED" });
});

test("everything that a client waits for ends when it reaches the restored cluster [slow]", async (t) => {
  const { start, backUp } = await folders(t);
  let node = await start("first");
  const server = createServer().on("upgrade", (...args) => node.upgrade(...args));
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.teardown(() => void server.close());
  const logger = { info() {}, warn() {}, error() {} };
  const { token } = await node.tokens.create({ scopes: ["all"] });
  await using client = await openCluster({ url: `http://127.0.0.1:${server.address().port}`, token, logger });
  const { tasks, store, coordination } = await client.services(["tasks", "store", "coordination"]);
  const objects = await client.objects({ order: defineWorkflow({ run: (run) => run.waitForEvent("go") }) });
  await objects.get("order", "1").start(null);
  const id = await tasks.add("unserved", null);
  const aborted = (signal) =>
    new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  const locked = Promise.withResolvers();
  const waits = {
    worker: (await tasks.work("mail", () => {})).closed,
    result: tasks.result(id),
    run: tasks.run("unserved", null),
    stream: Array.fromAsync(tasks.stream(id)),
    watch: Array.fromAsync(store.watch("key")),
    files: Array.fromAsync(coordination.files.watch("/file")),
    lock: coordination.withLock("lock", ({ signal }) => {
      locked.resolve();
      return aborted(signal);
    }),
    waiter: locked.promise.then(() => coordination.withLock("lock", () => {}, { timeoutMs: 300_000 })),
    runResult: runsOf(objects).result("order", "1"),
    runStream: Array.fromAsync(runsOf(objects).stream("order", "1")),
    failed: aborted(client.host.failed),
  };
  const ends = Object.entries(waits).map(([name, wait]) =>
    wait.then(
      () => t.fail(name),
      (error) => {
        t.regex(`${error.message} ${error.cause?.message}`, /was restored/, name);
      },
    ),
  );
  await locked.promise;
  const first = node;
  await using second = await start("second", await backUp(first));
  node = second;
  await first.close();
  await Promise.all(ends);
});
