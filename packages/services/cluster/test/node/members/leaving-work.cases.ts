import { defineWorkflow } from "@coterie/objects/workflows";
import { Link } from "@coterie/service-kit/internal/remote";
import test from "ava";
import { openClient } from "../../../src/client/connect.ts";
import { ownNode } from "../../../src/local/own-node.ts";
import { addressOf, began, codeOf, Nodes, sleep } from "../../support/nodes.ts";
import { withClients } from "../../support/token-clients.ts";

/** The handle of a process that shares the node's folder, or runs the node in a thread. */
function localClient(node) {
  const { clock, random } = node.host;
  const link = new Link({
    clock,
    random: random.fork("link"),
    isLocal: true,
    dial: async () => ownNode(node).connect(),
  });
  return openClient(link, {}, { isRemoved: false, async close() {} });
}

for (const [title, remover, handleOf] of [
  ["another node removes it", "a", (node) => node],
  ["it leaves [slow]", "c", (node) => node],
  ["the work is in a process that shares it [slow]", "a", localClient],
])
  test(`removal: a node finishes each kind of work once if ${title}`, async (t) => {
    const nodes = await began("leaving work");
    const [started, ended] = [[], []];
    async function serve(id, cluster) {
      const run = (kind) =>
        sleep(cluster, started.push(`${kind} ${id}`) && 4_000).then(() => void ended.push(kind));
      const { tasks, queues } = await cluster.services(["tasks", "queues"]);
      const [handled, looped] = [await queues.open("handled"), await queues.open("looped")];
      await tasks.work("job", () => run("job"));
      handled.notify(() => run("handler"));
      (async () => {
        for await (const _ of looped) await run("loop");
      })().catch((error) => ended.push(error));
      const flow = defineWorkflow({ run: (context) => context.step("step", () => run("step")) });
      const objects = await cluster.objects({ flow });
      return (name) =>
        Promise.all([
          tasks.add("job", null),
          handled.put(null),
          looped.put(null),
          objects.get("flow", name).start(null),
        ]);
    }
    await nodes.ask("c", async (node) => (await serve("c", await handleOf(node)))("first"));
    await nodes.world.until(() => started.length === 4, 1_000);
    const addWork = await nodes.ask("b", (node) => serve("b", node));
    t.deepEqual(ended, []);
    await nodes.ask(remover, (node) => node.remove("c"));
    const kinds = ["handler", "job", "loop", "step"];
    t.deepEqual(ended.toSorted(), kinds);
    await nodes.ask("b", () => addWork("second"));
    await nodes.world.runFor(20_000);
    t.deepEqual(
      started.sort(),
      kinds.flatMap((kind) => [`${kind} b`, `${kind} c`]),
    );
    t.is(ended.length, 8);
    t.deepEqual(nodes.warnings, []);
  });

for (const crashes of [false, true])
  test(`removal: an endless job does not keep a node that ${crashes ? "crashes" : "runs"} [slow]`, async (t) => {
    const nodes = await began("endless");
    const { signal } = await nodes.ask("c", async (node) => {
      const tasks = await node.tasks();
      await tasks.add("job", null);
      return new Promise((resolve) => tasks.work("job", (job) => new Promise(() => resolve(job))));
    });
    if (crashes) nodes.world.crash("c");
    await nodes.ask("a", (node) => node.remove("c"));
    t.is(signal.aborted, !crashes);
  });

test("removal: a refusal stops no worker", (t) =>
  withClients(async ({ node }) => {
    const tasks = await node.tasks();
    await tasks.work("job", () => "done");
    t.is(await codeOf(node.leave()), "CLUSTER_MEMBER");
    await sleep(node, 2_000);
    t.is(await tasks.run("job", null), "done");
  }));

async function voterAndSpare() {
  const nodes = new Nodes("spare", ["a", "b"]);
  await nodes.start("a", { founders: ["a"] });
  await nodes.start("b", { founders: [], seeds: [addressOf("a")] });
  await nodes.up("a", "b");
  const worker = await nodes.ask("a", async (node) => (await node.tasks()).work("job", () => "done"));
  await nodes.world.runFor(3_000);
  return { nodes, worker };
}

test("removal: the only voter goes on working if its successor has died [slow]", async (t) => {
  const { nodes } = await voterAndSpare();
  nodes.world.crash("b");
  t.is(await nodes.ask("a", (node) => codeOf(node.leave({ timeoutMs: 3_000 }))), "COTERIE_TIMEOUT");
  t.true(nodes.world.node("a").isLeaving);
  t.is(await nodes.ask("a", async (node) => (await node.tasks()).run("job", null)), "done");
});

test("removal: the only voter may exit once its worker has closed [slow]", async (t) => {
  const { nodes, worker } = await voterAndSpare();
  void worker.closed.then(() => nodes.world.crash("a"));
  await nodes.ask("b", (node) => node.remove("a"));
  t.falsy(nodes.world.node("a"));
  t.deepEqual(nodes.votersOf("b", "queues"), ["b"]);
});
