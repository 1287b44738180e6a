import { openAtomicFile } from "@coterie/storage";
import test from "ava";
import { addressOf, began, founders, greeting, Nodes, together } from "../../support/nodes.ts";

test("founders have written soon after the last of them has started, in any order", async (t) => {
  for (const order of ["abc", "bca", "cba"]) {
    const nodes = new Nodes(`quick ${order}`, founders);
    for (const id of order) {
      await nodes.world.runFor(70);
      await nodes.start(id, { ...together, seedsAtOnce: 4 });
    }
    const startedAt = nodes.world.now;
    await nodes.world.call("a", async (cluster) => (await cluster.store()).put("greeting", "hello"));
    t.true(nodes.world.now - startedAt < 150, `${order}: ${nodes.world.now - startedAt} ms`);
  }
});

test("two founders with empty disks do not begin a second cluster while the third is down", async (t) => {
  const nodes = await began("two empty");
  for (const id of founders) nodes.world.crash(id);
  for (const id of ["a", "b"]) {
    nodes.world.wipe(id);
    await nodes.start(id);
  }
  await nodes.world.runFor(30_000);
  t.is(nodes.world.node("a") ?? nodes.world.node("b"), undefined);
  t.regex(nodes.warnings.join("\n"), /Node a is still waiting.*found b.*no answer from c/);
});

test("a founder that was first started without founders begins once its settings are corrected", async (t) => {
  const nodes = new Nodes("corrected", founders);
  for (const id of founders) await nodes.start(id, { ...together, founders: id === "c" ? [] : founders });
  await nodes.world.runFor(15_000);
  t.regex(nodes.warnings.join("\n"), /those of c are not set/);
  nodes.world.crash("c");
  await nodes.start("c", together);
  t.true(await nodes.up(...founders));
});

test("a single founder with an empty disk joins the cluster that has grown from it", async (t) => {
  const nodes = new Nodes("single", founders);
  const settings = { founders: ["a"], seeds: founders.map(addressOf), steadyMs: 0 };
  for (const id of founders) await nodes.start(id, settings);
  await nodes.up(...founders);
  await nodes.ask("a", async (cluster) => (await cluster.store()).put("greeting", "hello"));
  await nodes.world.runFor(5_000);
  nodes.world.crash("a");
  nodes.world.wipe("a");
  await nodes.start("a");
  t.true(await nodes.up("a"));
  t.is(await nodes.ask("a", greeting), "hello");
});

test("folders without the file origin, which have only their first voters, keep their data and votes", async (t) => {
  const nodes = await began("first release");
  for (const id of founders) {
    await nodes.ask(id, async ({ host: { disk } }) => {
      await disk.remove("cluster/origin");
      await disk.remove("cluster/origin.mirror");
      await disk.syncFolder("cluster");
      await (await openAtomicFile(disk, "cluster/first-voters")).replace(Buffer.from('["a","b","c"]'));
    });
  }
  for (const id of founders) nodes.world.crash(id);
  for (const id of ["a", "c"]) await nodes.start(id);
  t.true(await nodes.up("a", "c"));
  t.is(await nodes.ask("c", greeting), "hello");
});

test("no founder begins or restores a cluster while one of them has an obstacle", async (t) => {
  const nodes = new Nodes("obstacle", founders);
  let obstacle: string | undefined;
  const prepare = (host) => Object.assign(host, { foundingObstacle: () => obstacle });
  // Only the question to all seeds finds it.
  const greetSeeds = async () => {
    obstacle = "The node x runs Coterie 1.x.";
  };
  await nodes.start("a", { founders: ["a"], prepare, greetSeeds, restore: () => t.fail() });
  await nodes.world.runFor(20_000);
  t.falsy(nodes.world.node("a"));
  nodes.world.crash("a");
  for (const id of founders) await nodes.start(id, { ...together, ...(id === "c" && { prepare }) });
  await nodes.world.runFor(20_000);
  t.false(founders.some((id) => nodes.world.node(id)));
  t.regex(nodes.warnings.join("\n"), /Node b is still waiting.*x runs Coterie 1\.x/);
  obstacle = undefined;
  t.true(await nodes.up(...founders));
});

test("a first node without seeds that has lost its disk waits for the calls of its cluster", async (t) => {
  const nodes = new Nodes("no seeds", founders);
  await nodes.start("a", { founders: ["a"], steadyMs: 0, hasFixedAddress: true });
  for (const id of ["b", "c"]) await nodes.start(id, { founders: [], seeds: [addressOf("a")] });
  await nodes.up(...founders);
  await nodes.ask("a", async (cluster) => (await cluster.store()).put("greeting", "hello"));
  await nodes.world.runFor(5_000);
  nodes.world.crash("a");
  nodes.world.wipe("a");
  await nodes.start("a");
  t.true(await nodes.up("a"));
  t.is(await nodes.ask("a", greeting), "hello");
});

test("new groups elect the first founder without waiting for an election timeout", async (t) => {
  const nodes = new Nodes("soon", founders);
  for (const id of founders) {
    await nodes.start(id, together);
    await nodes.world.runFor(30);
  }
  await nodes.up(...founders);
  const before = nodes.world.now;
  await nodes.ask("b", async (cluster) => (await cluster.store()).put("greeting", "hello"));
  t.true(nodes.world.now - before < 1_500);
  const { groups } = nodes.world.node("b").status();
  t.deepEqual([groups.cluster.leader, groups.store.leader], ["a", "a"]);
});

test("a single founder that another cluster has admitted begins no cluster, and restores no backup", async (t) => {
  for (const hasBackup of [false, true]) {
    const nodes = new Nodes("admitted", ["a"]);
    const restore = hasBackup ? () => t.fail("The backup is read.") : undefined;
    const prepare = (host) => Object.assign(host, { beginCluster: async () => false });
    await nodes.start("a", { founders: ["a"], restore, prepare });
    await nodes.world.runFor(11_000);
    t.deepEqual([nodes.world.node("a"), nodes.world.failures], [undefined, []]);
    t.regex(nodes.warnings.join(), hasBackup ? /It is not a founder/ : /Most of the voters must be up/);
  }
});
