// Tables go on, and keep their values, while some of their nodes are in trouble.
import { World } from "@coterie/simulation";
import { diskRoomOf } from "@coterie/storage";
import test from "ava";
import { createDht, createKademlia } from "../src/index.ts";

const kinds = {
  table: (host, members, options) => createDht(host, { ...options, members }),
  Kademlia: (host, _, options) => createKademlia(host, { ...options, seeds: ["sim://n1"] }),
};

/** A world in which only the first `running` nodes have started. `members` can be changed. */
function tableOf(kind, { nodes, running = nodes, options, ...rest }) {
  const members = Array.from({ length: nodes }, (_, i) => `n${i + 1}`);
  const start = (host) => kinds[kind](host, () => members, options);
  const world = new World({ seed: 1, nodes, start, ...rest });
  for (const id of world.ids.slice(running)) world.crash(id);
  const each = (id, count, act) =>
    world.call(id, (table) => Promise.all(Array.from({ length: count }, (_, i) => act(table, `k${i}`))));
  return {
    world,
    members,
    put: (id, count, value = 1) => each(id, count, (table, key) => table.put(key, value)),
    countMissing: async (id, count) =>
      (await each(id, count, (table, key) => table.get(key))).filter(({ value }) => !value).length,
  };
}

for (const kind of Object.keys(kinds))
  test(`${kind}: a node with a full disk refuses writes, and catches up once there is room`, async (t) => {
    const { world, put } = tableOf(kind, { nodes: 3, machines: { health: true } });
    await world.runFor(1_000);
    const endLack = diskRoomOf(world.host("n3")).lack(new Error("full"));
    await put("n3", 3);
    await world.runFor(11_000);
    t.is(world.node("n3").metrics().entries, 0);
    endLack();
    t.true(await world.until(() => world.node("n3").metrics().entries === 3, 60_000));
  });

test("a write waits for room on the disk, and the host goes on", async (t) => {
  const { world, put } = tableOf("table", { nodes: 1, machines: { health: true } });
  await put("n1", 1);
  const platter = world.platter("n1");
  platter.sizeBytes = platter.usedBytes;
  world.at(world.now + 2_000, () => {
    t.regex(world.host("n1").health.problems.join(), /is full/);
    platter.sizeBytes = 2 ** 30;
  });
  await put("n1", 17, new Uint8Array(1_000_000));
  t.deepEqual([world.failures, world.host("n1").health.problems], [[], []]);
});
