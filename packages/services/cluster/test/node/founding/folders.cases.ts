// What a cluster does with emptied and copied folders. Every node keeps its settings.
import test from "ava";
import { nodeServices } from "../../../src/services/list.ts";
import { addressOf, began, founders, greeting, hold, Nodes, together } from "../../support/nodes.ts";

const put = (value) => async (cluster) => (await cluster.store()).put("greeting", value);
const ready = (cluster) => cluster.ready();
const seeds = founders.map(addressOf);
const alone = { founders: ["a"], seeds, steadyMs: 0, peerAddresses: async () => ({ fixed: seeds }) };

/** Stops these nodes, and starts them on copies of their folders. */
function restore({ world }, copies) {
  for (const id of Object.keys(copies)) world.crash(id);
  for (const [id, copy] of Object.entries(copies)) {
    world.restore(id, copy);
    world.start(id);
  }
}

function adopt({ world }, ids) {
  for (const id of ids) world.crash(id);
  for (const id of ids) {
    world.adopt(id);
    world.start(id);
  }
}

const copiesOf = ({ world }, ids) => Object.fromEntries([...ids].map((id) => [id, world.backUp(id)]));

for (const shards of [1, 2])
  test(`folders: a rolling update with empty volumes keeps the data of quiet groups (${shards} shards)`, async (t) => {
    const nodes = await began("rolling", founders, { store: { shards } });
    for (const id of founders) {
      if (id === "a") await nodes.world.runFor(2_000);
      nodes.world.crash(id);
      nodes.world.wipe(id);
      await nodes.start(id);
      t.true(await nodes.up(id));
      await nodes.ask(id, ready);
    }
    nodes.world.crash("b");
    t.is(await nodes.ask("a", greeting), "hello");
  });

test("folders: a service begins while a voter is down, and that voter then counts", async (t) => {
  const nodes = await began("one down");
  nodes.world.crash("c");
  await nodes.ask("a", (cluster) => hold(cluster, "first"));
  nodes.world.crash("a");
  await nodes.start("c");
  t.true(await nodes.up("c"));
  await t.notThrowsAsync(nodes.ask("c", (cluster) => hold(cluster, "second")));
});

for (const how of ["emptied", "copied before"])
  test(`folders: a folder that was ${how} does not begin a service again with one that has missed it`, async (t) => {
    const nodes = new Nodes(how, founders);
    for (const id of founders) await nodes.start(id, together);
    await nodes.up(...founders);
    const copies = copiesOf(nodes, "b");
    nodes.world.crash("c");
    await nodes.ask("a", put("hello"));
    nodes.world.crash("b");
    if (how === "emptied") nodes.world.wipe("b");
    else nodes.world.restore("b", copies.b);
    // The record has a leader long before a has opened the store.
    nodes.world.crash("a");
    const mayOpen = Promise.withResolvers();
    const store = nodeServices.get("store");
    const slow = { ...store, open: (node) => mayOpen.promise.then(() => store.open(node)) };
    await nodes.start("a", { ...together, serviceList: new Map([...nodeServices, ["store", slow]]) });
    for (const id of "bc") await nodes.start(id);
    t.true(await nodes.up("b", "c"));
    await nodes.world.runFor(10_000);
    t.is(nodes.world.node("c").status().groups.store.leader, null);
    mayOpen.resolve();
    t.is(await nodes.ask("c", greeting), "hello");
  });

test("folders: copies of all folders wait, name the command adopt, and go on after it", async (t) => {
  const nodes = await began("all copied", founders, { store: { shards: 2 } });
  await nodes.world.runFor(1_000);
  restore(nodes, copiesOf(nodes, founders));
  await nodes.world.runFor(12_000);
  t.false(founders.some((id) => nodes.world.node(id)));
  t.regex(nodes.warnings.join("\n"), /run the command adopt/);
  adopt(nodes, founders);
  t.true(await nodes.up(...founders));
  t.is(await nodes.ask("c", greeting), "hello");
  await t.notThrowsAsync(nodes.ask("c", (cluster) => hold(cluster, "new")));
});

for (const ids of [founders, ["a"]])
  test(`folders: copies of all ${ids.length} folders reuse no revision, and refuse a watch from a lost one`, async (t) => {
    const nodes = new Nodes("lost revisions", ids);
    for (const id of ids) await nodes.start(id, { founders: ids, seeds: ids.map(addressOf) });
    // The numbers follow the time since 2026, and a world begins in 2020.
    for (const id of ids) nodes.world.jump(id, 7 * 365 * 86_400_000);
    await nodes.up(...ids);
    await nodes.ask("a", put("kept"));
    const copies = copiesOf(nodes, ids);
    let lost = await nodes.ask("a", put("lost"));
    for (const _ of ["first", "second"]) {
      restore(nodes, copies);
      if (ids.length > 1) adopt(nodes, ids);
      t.true(await nodes.up(...ids));
      const revision = await nodes.ask("a", put("new"));
      t.true(revision > lost);
      const watch = async (cluster) =>
        (await cluster.store())
          .watch("greeting", { from: lost + 1 })
          [Symbol.asyncIterator]()
          .next();
      await t.throwsAsync(nodes.ask("a", watch), { code: "STORE_COMPACTED" });
      lost = revision;
    }
  });

test("folders: adopted copies begin a service that was only in their record", async (t) => {
  for (const ids of [founders, ["a"]]) {
    const nodes = new Nodes("only listed", ids);
    for (const id of ids) await nodes.start(id, { founders: ids, seeds: ids.map(addressOf) });
    await nodes.up(...ids);
    const command = { type: "found", service: "store", voters: ids };
    await nodes.ask("a", (cluster) => cluster.tokenKeeper.record.propose(command));
    restore(nodes, copiesOf(nodes, ids));
    if (ids.length > 1) adopt(nodes, ids);
    t.true(await nodes.up(...ids));
    await t.notThrowsAsync(nodes.ask("a", put("hello")));
  }
});

test("folders: the copy of a single node runs at once without seeds, and otherwise names those that are silent", async (t) => {
  const nodes = new Nodes("single copy", founders);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  await nodes.ask("a", put("hello"));
  restore(nodes, copiesOf(nodes, "a"));
  t.true(await nodes.up("a"));
  t.is(await nodes.ask("a", greeting), "hello");
  nodes.settings.set("a", alone);
  restore(nodes, copiesOf(nodes, "a"));
  await nodes.world.runFor(20_000);
  t.falsy(nodes.world.node("a"));
  t.regex(nodes.warnings.join("\n"), /command adopt.*sim:\/\/b, sim:\/\/c/);
  adopt(nodes, ["a"]);
  t.true(await nodes.up("a"));
  t.is(await nodes.ask("a", greeting), "hello");
});

test("folders: founders wait for one that fails during the first start, and name no option of the log", async (t) => {
  const nodes = new Nodes("failed founder", founders);
  const lines = [];
  for (const id of founders) await nodes.start(id, { ...together, log: (line) => lines.push(line) });
  await nodes.world.until(() => lines.some((line) => line.includes("begin a new cluster")), 5_000);
  nodes.world.crash("c");
  await nodes.world.runFor(20_000);
  const warnings = nodes.warnings.join("\n");
  t.regex(warnings, /no answer from .*c: start those nodes, and check their addresses\.$/m);
  t.notRegex(warnings, /needsAllFounders/);
  await nodes.start("c");
  t.true(await nodes.up(...founders));
});

test("folders: a copy from before the cluster grew serves no old data, and gets its votes back", async (t) => {
  const nodes = new Nodes("old copy", founders);
  await nodes.start("a", alone);
  await nodes.up("a");
  await nodes.ask("a", put("old"));
  const copies = copiesOf(nodes, "a");
  for (const id of "bc") await nodes.start(id, { founders: [], seeds, steadyMs: 0 });
  await nodes.up("b", "c");
  await nodes.world.until(() => nodes.votersOf("b", "store").length === 3, 30_000);
  await nodes.ask("b", (cluster) => cluster.ready({ allVoters: true }));
  nodes.world.crash("a");
  await nodes.ask("b", put("new"));
  restore(nodes, copies);
  t.true(await nodes.up("a"));
  t.is(await nodes.ask("a", greeting), "new");
  await nodes.ask("a", ready);
  nodes.world.crash("b");
  await t.notThrowsAsync(nodes.ask("a", put("newer")));
});
