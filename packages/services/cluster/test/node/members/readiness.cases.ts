import test from "ava";
import type { ClusterHandle, ReadyOptions } from "../../../src/index.ts";
import { addressOf, began, founders, greeting, Nodes } from "../../support/nodes.ts";

const joining = { founders: [], seeds: [...founders, "d", "e"].map(addressOf) };
const ready = (nodes: Nodes, id: string, options: ReadyOptions = { timeoutMs: 1_000 }): Promise<void> =>
  nodes.ask(id, (cluster: ClusterHandle) => cluster.ready(options));

test("containers with new names replace all nodes, if each is ready before the next node stops [slow]", async (t) => {
  const nodes = await began("new names", [...founders, "d", "e"], { replaceAfterMs: 20_000 });
  for (const [old, fresh] of [
    ["a", "d"],
    ["b", "e"],
  ] as const) {
    nodes.world.crash(old);
    await nodes.start(fresh, { ...joining, replaceAfterMs: 20_000 });
    await nodes.up(fresh);
    await nodes.ask(fresh, greeting);
    const message = new RegExp(`has not replaced the voter ${old}`);
    await t.throwsAsync(ready(nodes, fresh, { timeoutMs: 3_000 }), { name: "TimeoutError", message });
    await ready(nodes, fresh, { timeoutMs: 120_000 });
  }
  nodes.world.crash("c");
  t.is(await nodes.ask("e", greeting), "hello");
});

test("the third node of a growing cluster is ready once the first may be stopped", async (t) => {
  const nodes = new Nodes("growing", founders);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  await nodes.ask("a", async (cluster: ClusterHandle) => (await cluster.store()).put("greeting", "hello"));
  for (const id of ["b", "c"]) {
    await nodes.start(id, joining);
    await nodes.up(id);
    await ready(nodes, id, { timeoutMs: id === "b" ? 3_000 : 30_000 });
  }
  nodes.world.crash("a");
  t.is(await nodes.ask("c", greeting), "hello");
});

test("while a voter is down, the other nodes stay ready, unless the caller asks for all voters", async (t) => {
  const nodes = await began("degraded", [...founders, "d"]);
  await nodes.start("d", joining);
  await nodes.up("d");
  await ready(nodes, "d", { allVoters: true });
  for (const id of ["b", "c"]) nodes.world.crash(id);
  await nodes.start("b");
  await nodes.up("b");
  await nodes.world.runFor(5_000);
  for (const id of ["a", "b", "d"]) await ready(nodes, id);
  await t.throwsAsync(ready(nodes, "b", { allVoters: true, timeoutMs: 3_000 }), {
    message: /the vote of c does not count/,
  });
  await nodes.start("c");
  await ready(nodes, "b", { allVoters: true });
});

test("a metric shows a node that cannot reach its leader, although gossip counts all voters as up", async (t) => {
  const nodes = await began("cut link");
  await nodes.ask("a", (cluster: ClusterHandle) => cluster.transferLeadership({ to: "a" }));
  const scrape = async (ms = 15_000): Promise<object> => {
    nodes.world.node("c")!.metrics();
    await nodes.world.runFor(ms);
    return nodes.world.node("c")!.metrics();
  };
  t.like(await scrape(), { cluster_ready: 1 });
  nodes.world.partition(["a"], ["c"]);
  t.like(await scrape(6_000), { cluster_ready: 0, cluster_voters_up: 3 });
  // The leader hands over to b, which reaches both.
  await scrape();
  t.like(await scrape(), { cluster_ready: 1 });
  t.deepEqual(
    nodes.world
      .node("c")
      .prometheus()
      .match(/peer="."/g),
    ['peer="b"'],
    "a is silent",
  );
});
