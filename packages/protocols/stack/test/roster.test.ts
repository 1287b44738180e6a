import { simulatedAddress, World } from "@coterie/simulation";
import { createRpc } from "@coterie/transport";
import test from "ava";
import { createStack } from "../src/index.ts";
import { mergeEntries } from "../src/roster/copy.ts";

const ids = ["n1", "n2", "n3"];
const cut = {
  pairs: [
    ["n2", "n3"],
    ["n3", "n2"],
  ],
  factor: Number.POSITIVE_INFINITY,
};

/** Three founders. Each is configured with the first addresses of the others. */
async function cluster(onRemoved) {
  const moved = new Map();
  const world = new World({
    seed: 1,
    nodes: ids,
    start(host) {
      const addresses = Object.fromEntries(ids.map((id) => [id, simulatedAddress(id)]));
      addresses[host.id] = moved.get(host.id) ?? addresses[host.id];
      const founds = !moved.has(host.id);
      return createStack(host, {
        name: "app",
        rpc: createRpc(host),
        addresses,
        founds,
        parts: {},
        onRemoved,
      });
    },
  });
  await world.runFor(1_000);
  async function move(addresses, changeFolder) {
    for (const [id, address] of Object.entries(addresses)) {
      world.crash(id, "process");
      moved.set(id, address);
      changeFolder?.(id);
      world.start(id);
    }
    await world.runFor(15_000);
  }
  return { world, move };
}

test("nodes that move together learn each other's address from a third, also with an empty or restored folder", async (t) => {
  const { world, move } = await cluster();
  const backups = new Map(ids.map((id) => [id, world.backUp(id)]));
  world.network.disturb(cut);
  for (const [place, changeFolder] of [
    ["d"],
    ["c"],
    ["b", (id) => world.restore(id, backups.get(id))],
    ["a", (id) => world.wipe(id)],
  ]) {
    const addresses = { n1: simulatedAddress("n1"), n2: `sim://${place}2`, n3: `sim://${place}3` };
    await move({ n2: addresses.n2, n3: addresses.n3 }, changeFolder);
    const expected = ids.map((id) => ({ id, address: addresses[id], state: "member" }));
    for (const id of ids) t.deepEqual(world.node(id).roster.nodes(), expected, `${place} on ${id}`);
  }
});

test("a node that stays learns of a move from a third, and the cluster becomes idle again", async (t) => {
  const { world, move } = await cluster();
  world.network.disturb(cut);
  await move({ n3: "sim://moved" });
  t.like(world.node("n2").roster.nodes()[2], { address: "sim://moved" });
  world.network.lift(cut);
  await world.runFor(15_000);
  const before = world.network.counts.sent;
  await world.runFor(30_000);
  t.is(world.network.counts.sent - before, 3 * 10 * 2);
});

test("the higher count of moves wins, unless the node itself says otherwise", (t) => {
  const copyOf = ([address, count]) => ({
    nodes: [{ id: "x", address, state: "member" }],
    ...(count && { moves: [["x", count]] }),
  });
  for (const [what, self, from, known, told, expected] of [
    ["a higher count", "a", "b", ["q", 1], ["p", 2], ["p", 2]],
    ["a lower count", "a", "b", ["p", 2], ["q", 1], ["p", 2]],
    ["a tie", "a", "b", ["p", 2], ["q", 2], ["q", 2]],
    ["the same tie on the other node", "b", "a", ["q", 2], ["p", 2], ["q", 2]],
    ["a third node without counts", "a", "b", ["p", 1], ["q"], ["p", 1]],
    ["no count on either side", "a", "b", ["p"], ["q"], ["p"]],
    ["the node repeats its address", "a", "x", ["p", 2], ["p", 2], ["p", 2]],
    ["the node has moved twice", "a", "x", ["p", 1], ["q", 3], ["q", 3]],
    ["the node has a restored folder", "a", "x", ["q", 5], ["p", 2], ["p", 6]],
    ["a node without counts has moved", "a", "x", ["q", 5], ["p"], ["p", 6]],
    ["a node without counts stays", "a", "x", ["p", 6], ["p"], ["p", 6]],
    ["a stored roster without counts", "x", "x", ["p"], ["p"], ["p", 1]],
    ["a start at a new address", "x", "x", ["q", 1], ["p", 1], ["p", 2]],
    ["a peer has this node's old address", "x", "a", ["p", 2], ["q", 5], ["p", 6]],
  ]) {
    const own = copyOf(known);
    mergeEntries(own, self, from, copyOf(told));
    t.deepEqual(own, { moves: [], ...copyOf(expected) }, what);
  }
});

test.serial("a listener that throws or rejects suppresses nothing", async (t) => {
  const [calls, warned] = [new Set(), new Set()];
  const { emitWarning } = process;
  process.emitWarning = (warning) => warned.add(warning.cause.message);
  t.teardown(() => (process.emitWarning = emitWarning));
  const failing = (name) => () => {
    calls.add(name);
    throw new Error(name);
  };
  const { world } = await cluster(failing("onRemoved"));
  for (const id of ids) {
    world.node(id).roster.onChange(failing(`${id} throws`));
    world.node(id).roster.onChange(async () => failing(`${id} rejects`)());
  }
  await world.call("n1", (stack) => stack.remove("n3"));
  await world.runFor(1_000);
  const expected = [...ids.flatMap((id) => [`${id} rejects`, `${id} throws`]), "onRemoved"];
  t.deepEqual([[...calls].sort(), [...warned].sort()], [expected, expected]);
  t.deepEqual(world.failures, []);
});

test("a node's new zone wins over the old one, also through a third node", (t) => {
  const copyOf = (zone) => ({
    founders: ids,
    nodes: [{ id: "n1", address: "a", state: "member", ...(zone && { zone }) }],
  });
  const [own, second, third] = [copyOf(), copyOf(), copyOf()];
  for (const zone of ["west", "east", undefined]) {
    mergeEntries(own, "n1", "n1", { ...copyOf(zone), moves: own.moves });
    mergeEntries(second, "n2", "n1", own);
    mergeEntries(second, "n2", "n3", third);
    mergeEntries(third, "n3", "n2", second);
    t.deepEqual(third.nodes, copyOf(zone).nodes);
  }
});
