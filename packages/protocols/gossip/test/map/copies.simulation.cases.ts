// Maps that start on an incomplete copy of their folder.
import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { createReplicatedMap } from "../../src/index.ts";

const keys = Array.from({ length: 200 }, (_, i) => `key ${i}`);
const value = "x".repeat(190);

const missing = {
  "its oldest file": (files) => files.slice(0, 1),
  "all but its oldest file": (files) => files.slice(1),
  "a file in the middle": (files) => files.slice(1, 2),
};
for (const [name, select] of Object.entries(missing))
  test(`a copy of a folder that lacks ${name} erases no value`, async (t) => {
    const options = { codec: jsonCodec(), treeDepth: 1, valueBytesMax: 1_024, journalSegmentBytes: 16_384 };
    const world = new World({
      seed: 1,
      nodes: ["a", "b"],
      machines: { health: true },
      start: (host, peers) => createReplicatedMap(host, { ...options, peers }),
    });
    const setAll = (list) => world.call("a", (map) => Promise.all(list.map((key) => map.set(key, value))));
    const files = () =>
      world
        .platter("b")
        .list("gossip/map")
        .filter((file) => file.endsWith(".journal"));
    await setAll(keys);
    // Until a compaction, b misses overwritten values. So its journal has records of a's context.
    for (const [first] = files(); first === undefined || files()[0] === first;) {
      const heal = world.partition(["a"], ["b"]);
      await setAll(Array.from({ length: 40 }, (_, i) => `hot ${i % 30}`));
      await world.runFor(4_000);
      heal();
      await world.runFor(3_000);
    }
    for (const id of world.ids) world.crash(id, "process");
    t.true(files().length >= 3);
    const lost = select(files()).map((file) => `gossip/map/${file}`);
    const copy = world.backUp("b");
    const left = [...copy.files].filter(([path]) => !lost.some((file) => path.endsWith(file)));
    world.restore("b", { ...copy, files: new Map(left) });
    // The second opening finds the old records again, before a complete snapshot.
    world.start("b");
    await world.runFor(1_000);
    world.crash("b");
    for (const id of world.ids) world.start(id);
    await world.runFor(20_000);
    t.deepEqual([world.node("a").size, world.node("b").size, world.failures], [230, 230, []]);
    t.regex(world.warnings.map(({ text }) => text).join(), /lacks files|moves these files/);
  });
