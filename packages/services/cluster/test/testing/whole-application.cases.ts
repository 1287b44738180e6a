import { mkdirSync, mkdtempSync, readFileSync, rmSync, stat, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "ava";
import { connectTasks, defineObject, defineTask, defineWorkflow, runsOf } from "../../src/index.ts";
import { simulateCluster, testCluster } from "../../src/testing/index.ts";

const order = defineWorkflow({
  async run(run) {
    await run.sleep("pause", 5_000);
    return run.task("charge", 3);
  },
});
const counter = defineObject({ initial: { count: 0 }, methods: { add: ({ state }) => ++state.count } });
const audit = defineWorkflow({ run: async () => {} });

const startWeb = (cluster) => cluster.objects({ order, counter }, { runs: false });
async function startWorker(cluster) {
  const tasks = await cluster.tasks();
  await connectTasks(await cluster.objects({ order, counter, audit }), tasks);
  await tasks.work("charge", ({ input }) => 2 * input);
}

for (const first of ["web half", "worker"]) {
  test.serial(`a web half and a worker share a test cluster: the ${first} first`, async (t) => {
    await using cluster = await testCluster({ onWarning: (text) => t.fail(text) });
    if (first === "worker") await startWorker(cluster);
    const web = await startWeb(cluster);
    t.is(await startWeb(cluster), web);
    await web.get("order", "1").start();
    if (first !== "worker") await startWorker(cluster);
    t.is(await web.get("counter", "1").add(), 1);
    await web.get("order", "2").start();
    await web[Symbol.asyncDispose]();
    await cluster.advance(60_000);
    const again = await startWeb(cluster);
    for (const id of "12") t.is(await runsOf(again).result("order", id), 6);
    await cluster.close();
    t.true(again.stopped.aborted);
  });

  test.serial(`a web half and a worker share simulated nodes: the ${first} first [slow]`, async (t) => {
    await simulateCluster(
      async ({ start }) => {
        const app = await start(async (cluster) => {
          if (first === "worker") await startWorker(cluster);
          const web = await startWeb(cluster);
          if (first !== "worker") await startWorker(cluster);
          return web;
        });
        await app.call((web) => web.get("order", "1").start());
        await app.settle();
        t.is(await app.call((web) => runsOf(web).result("order", "1")), 6);
      },
      { runs: 1 },
    );
  });
}

test.serial("a logger writes every line of a simulation, and hides no I/O of the application", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "logger-"));
  t.teardown(() => rmSync(folder, { recursive: true }));
  const [module, file] = [join(folder, "node_modules", "pino-fake"), join(folder, "log")];
  mkdirSync(module, { recursive: true });
  writeFileSync(
    join(module, "index.js"),
    `exports.info = (file, done) => require("fs").stat(file, () => setTimeout(() => require("fs").appendFile(file, "x", done), 1));
    exports.middleware = (next) => next();`,
  );
  const logger = createRequire(import.meta.url)(module);
  const simulate = (handle) =>
    simulateCluster(
      async ({ start }) => {
        const app = await start(async (cluster) => (await cluster.tasks()).work("a", handle));
        await app.call(async (_, cluster) => (await cluster.tasks()).add("a", 0));
        await app.settle();
      },
      { runs: 2, nodes: 1 },
    );
  const lines = [];
  await simulate(() => lines.push(new Promise((done) => logger.info(file, done))));
  await Promise.all(lines);
  t.is(readFileSync(file).length, lines.length);
  await t.throwsAsync(
    simulate(() => logger.middleware(() => stat(file, () => {}))),
    { message: /uses a file/ },
  );
});

for (const caller of ["web half", "console"])
  test.serial(
    `without a worker of the workflow, the ${caller} cancels all jobs of a run but its cleanup [slow]`,
    async (t) => {
      await using cluster = await testCluster({ onWarning() {} });
      const tasks = await cluster.tasks();
      const [aborted, caught]: string[][] = [[], []];
      const part = defineWorkflow({ run: (run) => run.task("encode", "of the child") });
      const film = defineWorkflow({
        run: (run) =>
          Promise.all([run.task("unserved"), run.task("encode", "own"), run.child("part", "part")]).catch(
            (error) => void caught.push(error.name),
          ),
      });
      const tidy = defineWorkflow({ run: (run) => run.task("sweep", 1, { cleanup: true }) });
      const encode = ({ input, signal }) =>
        new Promise((resolve) => signal.addEventListener("abort", () => resolve(aborted.push(input))));
      await tasks.work("encode", encode, { concurrency: 2 });
      const worker = await cluster.objects({ film, part, tidy });
      const connection = await connectTasks(worker, tasks);
      const web = await cluster.objects({ film, tidy }, { runs: false });
      for (const type of ["film", "tidy"] as const) await web.get(type, "1").start();
      await cluster.advance(1_000);
      await connection[Symbol.asyncDispose]();
      await worker[Symbol.asyncDispose]();

      for (const type of ["film", "tidy"] as const)
        if (caller === "web half") await web.get(type, "1").cancel();
        else await cluster.inspector.act({ prefix: web.prefix, type, name: "1", action: "cancel" });
      await cluster.advance(1_000);
      t.deepEqual(aborted.toSorted(), ["of the child", "own"]);
      t.like(await tasks.counts("unserved"), { waiting: 0 });
      t.like(await tasks.counts("sweep"), { waiting: 1 });

      await cluster.advance(1_000);
      await connectTasks(await cluster.objects({ film, part, tidy }), tasks);
      await cluster.advance(30_000);
      t.like(await web.get("film", "1").inspect(), { status: "cancelled" });
      t.deepEqual(caught, ["WorkflowCancelledError"]);
    },
  );

test.serial("the priority of run.task replaces that of the definition", async (t) => {
  await using cluster = await testCluster();
  const tasks = await cluster.tasks();
  const job = defineTask<string>("job", { priority: 7 });
  const both = defineWorkflow({
    run: (run) => Promise.all([run.task(job, "own", { priority: 0 }), run.task(job, "defined")]),
  });
  const objects = await cluster.objects({ both });
  await connectTasks(objects, tasks);
  await objects.get("both", "1").start();
  await cluster.advance(1_000);
  const found = (await tasks.search({ name: job })).tasks.map(({ input, priority }) => [input, priority]);
  t.deepEqual(Object.fromEntries(found), { own: 0, defined: 7 });
});
