import test from "ava";
import type { ClusterHandle } from "../../../src/index.ts";
import { addressOf, began, founders, greeting, Nodes, together } from "../../support/nodes.ts";

const joining = { founders: [], seeds: founders.map(addressOf), steadyMs: 0 };
const script = { ...joining, inMemory: true };
const greet = async (cluster: ClusterHandle) => (await cluster.store()).put("greeting", "hello");

/** Starts the nodes one after another, and lets the leaders finish their changes. */
async function inTurn(seed: string, settings: Record<string, object>): Promise<Nodes> {
  const nodes = new Nodes(seed, Object.keys(settings));
  for (const [id, own] of Object.entries(settings)) await nodes.start(id, own);
  await nodes.up(...Object.keys(settings));
  await nodes.ask("a", greet);
  await nodes.world.runFor(10_000);
  return nodes;
}

test("scripts without a disk get no vote next to a server, which cannot leave its data to them [slow]", async (t) => {
  const nodes = await inTurn("scripts", { a: { founders: ["a"], steadyMs: 0 }, b: script, c: script });
  t.like(nodes.world.node("a")!.status().groups.store, { voters: ["a"], learners: ["b", "c"] });
  await nodes.ask("b", (cluster: ClusterHandle) => cluster.ready());
  await t.throwsAsync(
    nodes.ask("a", (cluster: ClusterHandle) => cluster.leave()),
    { code: "CLUSTER_MEMBER", message: /another node with a disk/ },
  );
  for (const id of ["b", "c"]) nodes.world.crash(id);
  t.is(await nodes.ask("a", greeting), "hello");
  await nodes.world.runFor(60_000);
  t.deepEqual(nodes.world.node("a")!.status().groups.store!.learners, []);
});

test("founders without a disk do not vote next to a founder with a disk", async (t) => {
  const inMemory = { ...together, inMemory: true };
  const nodes = await inTurn("founders", { a: inMemory, b: together, c: inMemory });
  t.deepEqual(nodes.votersOf("b", "store"), ["b"]);
  t.false(nodes.decisions.some((line: string) => line.includes("has no disk")));
});

test("a first node without a disk passes its vote to a node with a disk", async (t) => {
  const nodes = await inTurn("passed on", { a: { ...script, founders: ["a"] }, b: joining, c: script });
  nodes.world.crash("a");
  nodes.world.crash("c");
  t.is(await nodes.ask("b", greeting), "hello");
});

test("nodes vote as usual if none of them has a disk [slow]", async (t) => {
  const nodes = await inTurn("no disks", { a: { ...script, founders: ["a"] }, b: script, c: script });
  t.deepEqual(nodes.votersOf("a", "store"), founders);
});

test("a process without a disk replaces neither a failed voter nor one that leaves [slow]", async (t) => {
  const nodes = await began("replacement", [...founders, "d"], { replaceAfterMs: 1_000, steadyMs: 0 });
  await nodes.start("d", script);
  await nodes.up("d");
  nodes.world.crash("c");
  await nodes.world.runFor(30_000);
  t.deepEqual(nodes.votersOf("a", "store"), founders);
  await nodes.ask("a", (cluster: ClusterHandle) => cluster.remove("c"));
  t.deepEqual(nodes.votersOf("a", "store"), ["a"]);
});

test("a process without a disk that has the id of a voter does not shrink the cluster", async (t) => {
  const nodes = await began("same id");
  nodes.world.crash("c");
  nodes.world.wipe("c");
  await nodes.start("c", script);
  await nodes.world.runFor(20_000);
  t.deepEqual(nodes.decisions, []);
  nodes.world.crash("c");
  nodes.world.wipe("c");
  await nodes.start("c", joining);
  t.true(await nodes.up("c"));
  await nodes.ask("c", (cluster: ClusterHandle) => cluster.ready());
  nodes.world.crash("a");
  t.is(await nodes.ask("c", greeting), "hello");
});
