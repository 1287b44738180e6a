import { interruptCall } from "@coterie/simulation";
import test from "ava";
import { Table } from "../../simulation/table.ts";

/** Five nodes that know each other and have copied everything. */
async function open(geometry, options = {}) {
  const { world } = new Table({ seed: 1, nodes: 5, first: 5, geometry, ...options });
  await world.runFor(8_000);
  return world;
}

/** What must not grow while calls fail. */
const left = (node) => {
  const { calls, waiting } = node.metrics();
  return { calls, waiting };
};

const same = async (result, expected) => {
  const actual = await result;
  if (actual !== expected) throw new Error(`it returned ${actual}, not ${expected}`);
};

const calls = {
  put: { call: (node, wait) => node.put("a", 1, wait) },
  get: {
    prepare: (node) => node.put("a", 1),
    call: (node, wait) =>
      same(
        node.get("a", wait).then(({ value }) => value),
        1,
      ),
  },
  delete: {
    prepare: (node) => node.put("a", 1),
    call: (node, wait) => node.delete("a", wait),
  },
  lookup: {
    call: (node, wait) =>
      same(
        node.lookup("a", wait).then(({ owners }) => owners.length),
        3,
      ),
  },
  leave: { call: (node, wait) => node.leave(wait) },
};

// Only the calls that wait for other nodes: five nodes on a ring know all owners, and on a Kademlia table all have the values.
const tests = {
  members: ["put", "get", "delete", "leave"],
  ring: ["put"],
  kademlia: ["get", "lookup"],
};

for (const [geometry, names] of Object.entries(tests))
  for (const name of names)
    test(`${geometry}: an interrupted ${name} leaves nothing behind`, async (t) => {
      const failed = await interruptCall(await open(geometry), {
        at: "n1",
        left,
        settleMs: 300,
        ...calls[name],
      });
      t.true(failed > 0, `${failed}`);
    });

for (const siblings of [false, true])
  test(`an interrupted put that ${siblings ? "keeps siblings" : "merges values"} leaves nothing behind`, async (t) => {
    const options = siblings ? { siblings } : { merge: (one, other) => Math.max(one, other) };
    const world = await open("members", options);
    const failed = await interruptCall(world, {
      at: "n1",
      left: async (node) => ({ ...left(node), values: (await node.get("a")).values }),
      settleMs: 300,
      call: (node, wait) => node.put("a", 7, wait),
    });
    t.true(failed > 0, `${failed}`);
  });
