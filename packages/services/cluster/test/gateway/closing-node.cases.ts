import { Access } from "@coterie/service-kit/internal/gateway";
import { acceptSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import test from "ava";
import { openClient } from "../../src/client/connect.ts";
import { single } from "../support/backups.ts";
import { began, founders, sleep, together } from "../support/nodes.ts";

/** Three nodes with shards, and a client of node c that runs next to node a. */
async function start(isLocal = false) {
  const nodes = await began("closing-node", [...founders, "d"], { store: { shards: 2 } });
  const [a, b, c] = founders.map((id) => nodes.world.node(id));
  if (isLocal) c.gateway.share(() => {});
  for (const { host, gateway } of [b, c])
    acceptSimulated(host, (carrier) =>
      isLocal ? gateway.acceptLocal(carrier) : gateway.acceptRemote(carrier, new Access("admin", "all"), ""),
    );
  const targets = ["c"];
  const { link } = simulatedLink(a.host, targets);
  const store = await nodes.ask("a", async () => (await openClient(link, {})).store());
  targets[0] = "b";
  return { nodes, link, store };
}

for (const [end, client] of [
  ["close", "a client"],
  ["close", "a process that shares the node"],
  ["leave", "a client"],
])
  test(`${end} fails no sharded write of ${client} [slow]`, async (t) => {
    const { nodes, link, store } = await start(client !== "a client");
    if (end === "leave") {
      await nodes.start("d", { founders: [], seeds: together.seeds });
      await nodes.world.runFor(20_000);
    }
    const errors = [];
    const writes = [];
    // A removal takes seconds.
    const gapMs = end === "leave" ? 20 : 5;
    nodes.world.on("a", async (node) => {
      for (; link.node === "c"; await sleep(node, gapMs))
        writes.push(store.put(`key/${writes.length}`, "").catch((error) => errors.push(error.message)));
    });
    await nodes.world.runFor(100);
    await nodes.ask("c", (node) => node[end]());
    t.true(await nodes.world.until(() => link.node === "b", 5_000));
    await nodes.ask("a", () => Promise.all(writes));
    t.deepEqual(errors, []);
  });

for (const [timeoutMs, graceMs] of [
  [8_000, 5_000],
  [400, 200],
])
  test(`a call that hangs changes neither the grace period nor a limit of ${timeoutMs} ms [slow]`, async (t) => {
    const { nodes, store } = await start();
    const { world } = nodes;
    let abortedAt = 0;
    await nodes.ask("c", async (node) => {
      const tasks = await node.tasks();
      const running = Promise.withResolvers();
      await tasks.work("long", async ({ signal }) => {
        running.resolve();
        await new Promise((resolve) => signal.addEventListener("abort", resolve));
        abortedAt = world.now;
      });
      await tasks.add("long", null);
      await running.promise;
      (await node.gateway.gateway.method("store.propose")).run = () => new Promise(() => {});
    });
    world.on("a", () => void store.put("key", "").catch(() => {}));
    await world.runFor(100);
    const since = world.now;
    await nodes.ask("c", (node) => node.close({ timeoutMs }));
    t.true(Math.abs(abortedAt - since - graceMs) < 50, `aborted after ${abortedAt - since} ms`);
    t.true(world.now - since <= timeoutMs);
  });

test("a sole node that closes serves the client for which its job waits", async (t) => {
  const nodes = await single("sole node", {}, ["a", "b"]);
  // Only its host is needed.
  await nodes.start("b", { founders: ["b"] });
  await nodes.up("b");
  const ended = await nodes.ask("a", async (node) => {
    const { host, gateway } = node;
    acceptSimulated(host, (carrier) => gateway.acceptRemote(carrier, new Access("admin", "all"), ""));
    const client = await openClient(simulatedLink(nodes.world.host("b"), ["a"]).link, {});
    const [own, remote] = [await node.tasks(), await client.tasks()];
    const [running, outputs] = [Promise.withResolvers(), []];
    await remote.work("child", () => "done");
    await own.work("parent", async ({ signal }) => {
      running.resolve();
      await sleep(node, 500);
      outputs.push(await own.run("child", null, { signal }));
    });
    await own.add("parent", null);
    await running.promise;
    await node.close();
    return outputs;
  });
  t.deepEqual(ended, ["done"]);
});
