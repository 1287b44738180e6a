import test from "ava";
import { began, codeOf, hold, Nodes, sleep } from "../support/nodes.ts";
import { withClients } from "../support/token-clients.ts";

for (const kind of ["task", "message"])
  test(`closing ends within its limit, and another node gets the ${kind} that was in progress at once`, async (t) => {
    const nodes = await began("closing");
    const seen = [];
    const work = async (cluster, handle) => {
      if (kind === "task") await (await cluster.tasks()).work("long", handle);
      else (await (await cluster.queues()).open("long")).notify(handle);
    };
    await nodes.ask("a", async (cluster) => {
      await work(cluster, ({ signal }) => {
        signal.addEventListener("abort", () => seen.push("aborted"));
        return sleep(cluster, 600_000);
      });
      if (kind === "task") await (await cluster.tasks()).add("long", null);
      else await (await (await cluster.queues()).open("long")).put(null);
      await sleep(cluster, 500);
    });
    await nodes.ask("b", (cluster) => work(cluster, () => void seen.push("done")));
    const from = nodes.world.now;
    await nodes.ask("a", (cluster) => cluster.close({ timeoutMs: 4_000 }));
    const took = nodes.world.now - from;
    t.true(took <= 4_000 && took >= 2_000, `${took} ms of virtual time`);
    await nodes.world.runFor(500);
    t.deepEqual(seen, ["aborted", "done"]);
    t.is(await nodes.ask("a", (cluster) => codeOf(cluster.store())), "COTERIE_STOPPED");
  });

test("without a majority, open services are still returned, ready fails, and closing ends within its limit", async (t) => {
  const nodes = await began("alone");
  await nodes.ask("a", async (cluster) => {
    await Promise.all([cluster.store(), (await cluster.tasks()).work("x", () => {})]);
    await hold(cluster, "held");
  });
  for (const id of ["b", "c"]) nodes.world.crash(id);
  await nodes.world.runFor(2_000);
  const stale = async (cluster) => (await cluster.store()).get("greeting", { consistency: "stale" });
  t.is((await nodes.ask("a", stale)).value, "hello");
  await t.throwsAsync(
    nodes.ask("a", (cluster) => cluster.ready({ timeoutMs: 500 })),
    { name: "TimeoutError" },
  );
  const from = nodes.world.now;
  await nodes.ask("a", (cluster) => cluster.close({ timeoutMs: 3_000 }));
  t.true(nodes.world.now - from <= 3_000, `${nodes.world.now - from}`);
  t.deepEqual(nodes.world.failures, []);
});

test("a node with many changed documents closes within its limit, and keeps them all [slow]", async (t) => {
  const nodes = new Nodes("many documents", ["a"]);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  const names = Array.from({ length: 600 }, (_, i) => `note-${i}`);
  await nodes.ask("a", async (cluster) => {
    const documents = await cluster.documents();
    await Promise.all(names.map((name) => documents.use(name, (text) => text.insert(0, name))));
    await sleep(cluster, 500);
    await cluster.close({ timeoutMs: 1_000 });
  });
  t.deepEqual(nodes.warnings, []);
  nodes.world.crash("a");
  await nodes.start("a");
  await nodes.up("a");
  const read = async (cluster) => {
    const documents = await cluster.documents();
    return Promise.all(names.map((name) => documents.use(name, String)));
  };
  t.deepEqual(await nodes.ask("a", read), names);
});

async function alone(seed) {
  const nodes = new Nodes(seed, ["a"]);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  return nodes;
}

test("work that is running when the node closes can use the other services until it ends", async (t) => {
  const nodes = await alone("running work");
  await nodes.ask("a", async (cluster) => {
    const { store, queues, tasks } = await cluster.services(["store", "queues", "tasks"]);
    const [queue, results] = [await queues.open("slow"), await queues.open("results")];
    const methods = {
      add: (object) => ++object.state,
      async slow() {
        // Longer than a node takes to close without the option graceMs.
        await sleep(cluster, 9_000);
        await results.put("method");
      },
    };
    const objects = await cluster.objects({ counter: { initial: 0, methods } }, { graceMs: 12_000 });
    await tasks.work("job", async () => {
      await sleep(cluster, 1_000);
      await results.put("task");
    });
    queue.notify(async () => {
      await sleep(cluster, 10_000);
      await store.put("message", "handled");
    });
    await Promise.all([tasks.add("job", null), queue.put(null)]);
    const call = objects.get("counter", "a").slow();
    await sleep(cluster, 200);
    await Promise.all([cluster.close(), call]);
  });
  nodes.world.crash("a");
  await nodes.start("a");
  await nodes.up("a");
  const found = await nodes.ask("a", async (cluster) => {
    const { store, queues } = await cluster.services(["store", "queues"]);
    const bodies = async (name) => (await (await queues.open(name)).peek()).map(({ body }) => body);
    return [await bodies("results"), await bodies("slow"), (await store.get("message"))?.value];
  });
  t.deepEqual([found, nodes.warnings], [[["task", "method"], [], "handled"], []]);
});

test("a signal ends the time for running work, and the node still releases its locks", async (t) => {
  const nodes = await began("signal");
  await nodes.ask("a", async (cluster) => {
    const tasks = await cluster.tasks();
    await tasks.work("long", () => sleep(cluster, 600_000));
    await tasks.add("long", null);
    const untilAborted = ({ signal }) => new Promise((resolve) => signal.addEventListener("abort", resolve));
    (await cluster.coordination()).withLock("held", untilAborted).catch(() => {});
    await sleep(cluster, 200);
  });
  const from = nodes.world.now;
  await nodes.ask("a", (cluster) => cluster.close({ timeoutMs: 60_000, signal: AbortSignal.abort() }));
  await nodes.ask("b", async (cluster) => (await cluster.coordination()).withLock("held", () => {}));
  t.true(nodes.world.now - from < 2_000, `${nodes.world.now - from} ms of virtual time`);
});

test("tasks and objects start once, also after a failed call, and not if the node closes meanwhile", async (t) => {
  const counter = { initial: 0, methods: {} };
  const both = (cluster) => [cluster.tasks(), cluster.objects({ counter })];
  await (await alone("once")).ask("a", async (cluster) => {
    await t.throwsAsync(cluster.objects({ counter }, { leaseMs: 1 }));
    const [first, second] = await Promise.all([both(cluster), both(cluster)].map((all) => Promise.all(all)));
    t.true(first[0] === second[0] && first[1] === second[1]);
    for (const definitions of [{}, { counter, other: counter }, { counter: { ...counter } }])
      t.is(await codeOf(cluster.objects(definitions)), "CLUSTER_OPTION");
    await cluster.close();
    t.true(first[1].stopped.aborted);
  });
  await (await alone("closed meanwhile")).ask("a", async (cluster) => {
    await cluster.services(["store", "queues"]);
    const [codes] = await Promise.all([Promise.all(both(cluster).map(codeOf)), cluster.close()]);
    t.deepEqual(codes, ["COTERIE_STOPPED", "COTERIE_STOPPED"]);
  });
});

for (const kind of ["node", "client"])
  test(`handlers, holders and leaders can use every service while their ${kind} closes [slow]`, (t) =>
    withClients(async ({ node, client }) => {
      const cluster = kind === "node" ? node : await client("all");
      const { store, queues, tasks, coordination } = await cluster.services([
        "store",
        "queues",
        "tasks",
        "coordination",
      ]);
      const objects = await cluster.objects({
        box: { initial: 0, methods: { add: (object) => ++object.state } },
      });
      const [queue, results] = [await queues.open("slow"), await queues.open("results")];
      const seen = [];
      const finish = async (who, afterMs) => {
        await sleep(node, afterMs);
        const calls = [
          store.put(who, ""),
          results.put(who),
          tasks.add("next", who),
          objects.get("box", who).add(),
        ];
        seen.push(await Promise.all(calls).then(() => who, String));
      };
      await queue.notify(() => finish("handler", 1_000));
      await queue.put(null);
      const held = coordination.withLock("held", () => finish("holder", 2_500));
      const led = coordination.lead("led", async ({ signal }) => {
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        await finish("leader", 100);
      });
      await sleep(node, 500);
      await Promise.all([cluster.close(), held, led]);
      t.deepEqual(seen, ["handler", "leader", "holder"]);
    }));
