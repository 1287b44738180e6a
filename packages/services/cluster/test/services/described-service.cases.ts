import test from "ava";
import { nodeServices } from "../../src/services/list.ts";
import { clientServices } from "../../src/services/on-clients.ts";
import { addressOf, began, founders, Nodes } from "../support/nodes.ts";
import { add, clientOf, describeTally, listWith } from "../support/tally.ts";

const serviceList = listWith(describeTally());

test("a described service serves nodes and clients, has metrics, drains, and survives a restart [slow]", async (t) => {
  const nodes = await began("described", [...founders, "d"], { serviceList });
  await nodes.ask("a", async (node) => {
    await using client = await clientOf(node, serviceList);
    t.is(await add(1)(client), 1);
    t.true(client.status().services.includes("tally"));
  });
  t.is(await nodes.ask("b", add(2)), 103, "the client has drained");
  await nodes.world.runFor(2_000);
  const text = nodes.world.node("c").prometheus();
  t.regex(text, /^coterie_tally_version 2$/m);
  t.regex(text, /group="tally"/);

  await nodes.ask("c", (node) => node.close());
  for (const id of founders) nodes.world.crash(id);
  for (const id of founders) await nodes.start(id);
  await nodes.start("d", { founders: [], seeds: [addressOf("a")], serviceList });
  t.true(await nodes.up(...founders, "d"));
  t.is(await nodes.ask("d", add(4)), 207, "c has drained, and a new node gets the state");
  t.deepEqual(nodes.world.failures, []);
});

test("a backup has a described service, and only a node with its version restores it", async (t) => {
  const old = await began("described backup", founders, { serviceList });
  await old.ask("a", add(7));
  await old.world.runFor(2_000);
  const chunks = await old.ask("b", (node) => Array.fromAsync(node.backup()));
  async function* restore() {
    yield* chunks;
  }
  const restoredWith = async (list) => {
    const nodes = new Nodes("described restore", ["a"]);
    await nodes.start("a", { founders: ["a"], restore, serviceList: list });
    await nodes.world.until(() => nodes.world.node("a") || nodes.world.failures.length > 0, 10_000);
    return nodes.world.failures[0]?.error.message ?? nodes.ask("a", add(0));
  };
  t.is(await restoredWith(serviceList), 1_007);
  t.regex(await restoredWith(listWith(describeTally(1))), /needs version 2 of the service tally/);
  t.regex(await restoredWith(nodeServices), /has the service tally/);
});

test("clients and nodes list the same services", (t) => {
  t.deepEqual(
    clientServices.map(({ name }) => name),
    [...nodeServices.keys()],
  );
});
