import { withHost } from "@coterie/host";
import { beginFrom, createRaft as log, recoverQuorum } from "@coterie/raft";
import { World } from "@coterie/simulation";
import test from "ava";
import { createCoordinator, openReplicatedKeyValues } from "../../src/index.ts";

/** The nodes that have warned, once for each warning. */
const warned = (world) => world.warned.toSorted();

async function startWorld(nodes, start) {
  const warned = [];
  const listening = (host) =>
    withHost(host, {
      warn: (text) => /may be incomplete.*all nodes stopped are sound/.test(text) && warned.push(host.id),
    });
  const world = new World({ seed: 1, nodes, start: (host, voters) => start(listening(host), voters) });
  await world.runFor(2_000);
  return Object.assign(world, { warned });
}

/** Crashes the nodes, calls `change` for each, and starts them again. */
async function restart(world, ids, change) {
  for (const id of ids) await world.crash(id);
  for (const id of ids) await change?.(id);
  for (const id of ids) await world.start(id);
  await world.runFor(4_000);
}

const restore = (world, ids) => restart(world, ids, async (id) => world.restore(id, await world.backUp(id)));

const stores = async (host, voters) => ({
  a: await openReplicatedKeyValues(host, { name: "a", log, voters }),
  b: await openReplicatedKeyValues(host, { name: "b", log, voters }),
});
const decisions = (host, voters) => createCoordinator(host, { termination: "replicated", log, voters });

for (const [groups, start] of Object.entries({ stores, decisions }))
  test(`each node warns once if its ${groups} continue from restored folders, and at no other start`, async (t) => {
    const all = ["n1", "n2", "n3"];
    const world = await startWorld(all, start);
    await restore(world, ["n3"]);
    t.deepEqual(warned(world), []);
    await restore(world, all);
    t.deepEqual(warned(world), []);
    await restart(world, all, (id) => world.adopt(id));
    t.deepEqual(warned(world), all);
    await restart(world, all);
    for (const id of all) await restore(world, [id]);
    t.deepEqual(warned(world), all);
  });

test("a single voter warns of its restored folder", async (t) => {
  const world = await startWorld(["n1"], stores);
  await restore(world, ["n1"]);
  await restart(world, ["n1"]);
  t.deepEqual(warned(world), ["n1"]);
});

test("a store warns at the first start after beginFrom, but not on a node that is added", async (t) => {
  const members = {};
  const world = await startWorld(["n1", "n2", "n3"], (host) => ({ host }));
  const open = (host, voters) =>
    openReplicatedKeyValues(host, {
      name: "a",
      voters,
      log: async (...given) => (members[host.id] = await log(...given)),
    });
  await world.call("n1", ({ host }) => open(host, ["n1"]));
  const chunks = await world.call("n1", () => Array.fromAsync(members.n1.exportSnapshot()));
  await world.crash("n1");
  await world.call("n2", async ({ host }) => {
    await beginFrom(host, "commit-store.a", chunks);
    await open(host, ["n2"]);
  });
  await world.call("n3", ({ host }) => open(host, []));
  await world.call("n2", () => members.n2.barrier());
  await restart(world, ["n2"]);
  await world.call("n2", ({ host }) => open(host, ["n2"]));
  await world.call("n2", () => members.n2.addVoter("n3"));
  t.deepEqual(warned(world), ["n2"]);
});

test("a store warns at the first start after recoverQuorum", async (t) => {
  let mustRecover = false;
  const world = await startWorld(["n1", "n2", "n3"], async (host, voters) => {
    if (mustRecover) await recoverQuorum(host.disk, { group: "commit-store.a", id: "n1", acceptLoss: true });
    mustRecover = false;
    return stores(host, voters);
  });
  for (const id of ["n2", "n3"]) await world.crash(id);
  mustRecover = true;
  await restart(world, ["n1"]);
  await restart(world, ["n1"]);
  t.deepEqual(warned(world), ["n1"]);
});
