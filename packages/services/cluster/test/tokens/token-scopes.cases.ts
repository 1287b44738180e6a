import { readFileSync } from "node:fs";
import { sleep as sleepOn } from "@coterie/host";
import test from "ava";
import { queueRoutes } from "../../src/http/routes/queues.ts";
import * as library from "../../src/index.ts";
import { hashOf } from "../../src/tokens/tokens.ts";
import { sleep } from "../support/nodes.ts";
import { denied, dialerOf, withClients } from "../support/token-clients.ts";

const { connectTasks, defineTask, defineWorkflow, runsOf } = library;
const page = (path) => readFileSync(new URL(`../../../../../docs/${path}`, import.meta.url), "utf8");

/** Runs a guide's examples in a client, and returns what they print. */
async function runGuide(path, cluster) {
  const blocks = [...page(path).matchAll(/^```js.*\n([\s\S]*?)^```/gm)].map(([, code]) => code);
  const code = blocks.join("").replaceAll(/^import .*|^export /gm, "");
  const printed = [];
  const names = {
    ...library,
    openCluster: async () => cluster,
    sleep: (ms, _, { signal }) => sleepOn(cluster.host.clock, ms, signal),
    setTimeout: (act, ms) => sleep(cluster, ms).then(act),
    crypto: { randomUUID: () => String(cluster.host.random.uint32()) },
    process: { once() {} },
    console: { log: (...values) => printed.push(values) },
  };
  await runGuide.constructor(...Object.keys(names), code)(...Object.values(names));
  await sleep(cluster, 6_000);
  return printed;
}

const guides = [...page("operations/security.md").matchAll(/^\| \[.*\(\.\.\/(guides\/.*)\) +\|(.*)\|/gm)];
test("the manual lists the scopes of its guides", (t) => t.true(guides.length >= 6));

for (const [, path, cell] of guides)
  test(`${path} runs with the scopes that the manual lists, and needs each of them`, async (t) => {
    const scopes = cell.match(/[^` ]+/g);
    await withClients(async ({ client, warnings }) => {
      t.true((await runGuide(path, await client(...scopes))).length > 1);
      t.deepEqual(warnings, []);
    });
    for (const [i, scope] of scopes.entries())
      await withClients(async ({ client }) => {
        const weaker = await client(...scopes.with(i, scope.replace("write", "read")));
        const outcome = await runGuide(path, weaker).catch(({ name }) => name);
        t.regex(String(outcome), /AccessDeniedError/, scope);
      });
  });

test("the right add allows adding jobs and learning their outcome, and nothing more", (t) =>
  withClients(async ({ node, client, warnings }) => {
    const { tasks, queues } = await (await client("jobs:add:email")).services(["tasks", "queues"]);
    const id = await tasks.add("email", "first", { id: "once", tags: ["tag"] });
    const queue = await queues.open("email");
    for (const act of [
      () => tasks.add("other", 1),
      () => tasks.add("email", 1, { id: "once", replace: true }),
      () => tasks.work("email", () => {}),
      () => tasks.configure("email", { ttlMs: 1 }),
      () => tasks.configure("email.new", { subjects: ["email"] }),
      () => tasks.cancel(id),
      () => tasks.removeSchedule("email", "main"),
      () => queue.notify(() => {}),
      ...["get", "poll", "purge", "pause", "remove"].map((name) => () => queue[name]()),
    ])
      await t.throwsAsync(async () => act(), denied, String(act));

    const worker = await (await client("jobs:write:email")).tasks();
    const failure = Promise.withResolvers();
    await worker.configure("email", { attemptsMax: 1, rateMax: 100, concurrencyMax: 2 });
    await worker.work(
      defineTask("email", { onFailure: failure.resolve }),
      ({ input }) => input.toUpperCase(),
      {
        onError() {},
      },
    );
    t.is(await tasks.result(id), "FIRST");
    await Array.fromAsync(tasks.stream(id));
    t.is((await tasks.search({ tags: ["tag"] })).tasks.length, 1);
    t.is(await tasks.runFlow({ name: "email", input: "a", children: [{ name: "email", input: "b" }] }), "A");
    await t.throwsAsync(tasks.run("email", 7), { name: "TaskFailedError" });
    t.like(await failure.promise, { input: 7 });
    t.like(await tasks.counts("email"), { failed: 1 });
    t.is(await worker.retryAll("email"), 1);
    t.deepEqual(warnings, []);

    t.deepEqual((await node.tokens.list())[0].scopes, ["queues:add:email"]);
    t.deepEqual((await node.tokenKeeper.record.read(null)).tokens.created[0].scopes, [
      "queuesadd:write:email",
    ]);
    await t.throwsAsync(node.tokens.create({ scopes: ["store:add"] }), { message: /only jobs and queues/ });
    const { tokens } = await client("cluster:write", "jobs:add:a", "jobs:write:b");
    await tokens.create({ scopes: ["jobs:add:a", "jobs:read:a", "jobs:write:b"] });
    await (await client("cluster:write", "jobs:write")).tokens.create({ scopes: ["jobs:add:b"] });
    for (const scope of ["all", "jobs:write:a", "jobs:add", "jobs:add:b"])
      await t.throwsAsync(tokens.create({ scopes: [scope] }), denied);
  }));

test("a scope for a subject allows publishing to all subscribers", (t) =>
  withClients(async ({ node, client }) => {
    const audit = await (await node.queues()).open("audit", { subjects: ["#"], bytesMax: 3_000 });
    const queues = await (await client("queues:add:orders.")).queues();
    t.is((await queues.publish("orders.paid", "x".repeat(2_000))).length, 1);
    const waiting = queues.publish("orders.paid", "x".repeat(2_000), { whenFull: "wait" });
    t.is(await Promise.race([waiting, sleep(node, 1_000)]), undefined);
    await audit.purge();
    t.is((await waiting).length, 1);
    await t.throwsAsync(queues.publish("wages.paid", 1), { ...denied, message: /queues:add:wages.paid/ });
    await t.throwsAsync(queues.existing("audit").put(1), denied);
  }));

test("the right write covers no subject, so it allows publishing only to its own queues", (t) =>
  withClients(async ({ node, client }) => {
    const own = await node.queues();
    await own.open("orders", { subjects: ["orders.#"] });
    const shipping = await own.open("shipping", { subjects: ["orders.*.paid"] });
    const queues = await (await client("jobs:write:order")).queues();
    t.is((await queues.publish("orders.7.placed", 1)).length, 1);
    await t.throwsAsync(queues.publish("orders.7.paid", 1), {
      ...denied,
      message: /queues:add:orders.7.paid/,
    });
    t.deepEqual(await shipping.peek(), []);
  }));

test("a token cannot probe how full the queue of another subscriber is", (t) =>
  withClients(async ({ node, create, linkOf }) => {
    await (await node.queues()).open("shipping", { subjects: ["orders.#"] });
    const token = await create(["jobs:write:order"]);
    const link = linkOf({ dial: (signal) => dialerOf(node)(signal, token) });
    const lack = { lacks: "queue", queue: "shipping", limit: 1, bytes: 1, seen: 0 };
    await t.throwsAsync(link.call("queues.room", lack, { timeoutMs: 1_000 }), denied);
  }));

test("over HTTP too, retrying and purging failed jobs needs a scope for their dead-letter queue", (t) =>
  withClients(async ({ node, create }) => {
    await (await node.queues()).open("mail", { deadLetters: "quarantine" });
    for (const action of ["retry", "purge"]) {
      const post = async (...scopes) => {
        const routes = queueRoutes(node, await node.gateway.admit(hashOf(await create(scopes))));
        return routes[`/queues/{name}/${action}`].POST({ name: "mail", query: { only: "failed" }, wait: {} });
      };
      await t.throwsAsync(post("jobs:write:mail"), { ...denied, message: /jobs:write:quarantine/ });
      await post("jobs:write:mail", "jobs:write:quarantine");
    }
  }));

const reportQueues = async (cluster) =>
  (await (await cluster.queues()).names()).filter((name) => name.includes("workflow-results"));

for (const hasOwnPrefix of [false, true])
  test(`teams with their own ${hasOwnPrefix ? "prefixes" : "types"} run workflows, and see only their own reports [slow]`, (t) =>
    withClients(async ({ node, client, warnings }) => {
      const teams = [];
      for (const team of ["shop", "bank"]) {
        const type = hasOwnPrefix ? "flow" : team;
        const cluster = await client(
          `workflows:write:${type}`,
          `jobs:write:${team}`,
          "jobs:write:c",
          `store:write:${team}/`,
        );
        const child = defineWorkflow({ concurrencyMax: 1, rateMax: 10, run: (run) => run.task(team, 1) });
        const parent = defineWorkflow({ run: (run) => run.child("child", child) });
        const objects = await cluster.objects(
          { [type]: parent, [`${type}Child`]: child },
          hasOwnPrefix ? { prefix: `${team}/objects/` } : {},
        );
        const tasks = await cluster.tasks();
        await connectTasks(objects, tasks);
        await tasks.work(team, () => team);
        await objects.get(type, "1").start();
        t.is(await runsOf(objects).result(type, "1"), team);
        await Array.fromAsync(runsOf(objects).stream(type, "1"));
        teams.push(cluster);
      }
      const [ofShop, ofBank] = await Promise.all(teams.map(reportQueues));
      t.deepEqual([...ofShop, ...ofBank].sort(), (await reportQueues(node)).sort());
      await t.throwsAsync((await teams[0].queues()).existing(ofBank[0]).poll(), denied);
      await sleep(node, 70_000);
      t.deepEqual(warnings, []);
    }));

test("a run gets a report that is stored in the shared queue", (t) =>
  withClients(async ({ node, client }) => {
    const cluster = await client("workflows:write:flow", "jobs:write:job", "jobs:write:workflow-results-");
    const objects = await cluster.objects({ flow: defineWorkflow({ run: (run) => run.task("job") }) });
    const tasks = await cluster.tasks();
    // Without the rest of `connectTasks`, a job reports to the shared queue.
    objects[Symbol.for("coterie.objects.tasks")] = tasks;
    await objects.get("flow", "1").start();
    await sleep(node, 1_000);
    t.regex(String(await reportQueues(node)), /^workflow-results-\w+$/);
    await connectTasks(objects, tasks);
    await tasks.work("job", () => 7);
    t.is(await runsOf(objects).result("flow", "1"), 7);
  }));
