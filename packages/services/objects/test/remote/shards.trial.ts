import { World } from "@coterie/simulation";
import test from "ava";
import { clientPlace, serveClients, shardedPlace } from "../../simulation/places.ts";
import { defineObject } from "../../src/index.ts";

const log = defineObject({
  initial: {},
  methods: {
    add(object) {
      object.items.add("i".repeat(120_000));
      object.broadcast("b".repeat(120_000));
    },
    remove: (object) => object.delete(),
  },
});

test("shards: a client reads and deletes an object whose entries are too large to migrate to one shard", async (t) => {
  const world = new World({
    seed: 1,
    nodes: ["n1", "c1"],
    async start(host) {
      const place = host.id === "c1" ? clientPlace(host, ["n1"]) : await shardedPlace(host, ["n1"], false);
      if (host.id === "n1") serveClients(place, ["n1"]);
      return { store: place.store, objects: await place.open({ log }, {}) };
    },
  });
  const ask = async (id, act) => {
    let ending = null;
    await world.until(() => world.node(id) !== undefined, 30_000);
    world.on(id, (node) => Promise.allSettled([act(node)]).then(([settled]) => (ending = settled)));
    await world.until(() => ending !== null, 60_000);
    if (ending.status === "rejected") throw ending.reason;
    return ending.value;
  };
  const object = ({ objects }) => objects.get("log", "a");
  for (let i = 0; i < 150; i++) await ask("c1", (node) => object(node).add());
  await world.runFor(5_000);
  const sizes = Object.entries(world.node("n1").store.metrics()).filter(([name]) =>
    /^store_bytes(_\d)?$/.test(name),
  );
  t.deepEqual(
    sizes.map(([, bytes]) => bytes > 10_000_000),
    [true, true, true],
  );

  const sequences = await ask("c1", async ({ objects }) => {
    const found = [];
    for await (const { sequence } of objects.subscribe("log", "a", { after: 0 }))
      if (found.push(sequence) === 150) return found;
  });
  t.deepEqual(
    sequences,
    Array.from({ length: 150 }, (_, i) => i + 1),
  );
  await ask("c1", (node) => object(node).remove());
  await world.runFor(20_000);
  const { entries } = await ask("n1", ({ store }) => store.range({ prefix: "$objects/data/log/a\0i" }));
  t.is(entries.length, 0);
});
