// `range` brings all shards to one revision.
import test from "ava";
import { run } from "../support/run.ts";
import { members } from "../support/stores.ts";

/** The second shard owns the keys from "m". */
async function twoShards() {
  const world = await members(1, 3, { groups: 2 });
  await run(world, (store) => store.put("x", "1"));
  await run(world, (store) => store.base.migrate(0, { from: "m", to: null }, 1));
  await world.runFor(1_000);
  return world;
}

test("an idle store answers a range after a migration without keys", async (t) => {
  await run(await twoShards(), async (store) => {
    // This value cannot migrate, so the empty range around "a" does.
    await store.put("x", "x".repeat(600_000));
    await store.txn({ do: [{ get: "a" }, { get: "x" }] });
    t.deepEqual((await store.range("a")).entries, []);
  });
});

test("a compaction does not fail a range of the latest revision", async (t) => {
  const world = await twoShards();
  world.on("n2", async (store) => {
    for (let i = 0; i < 100; i++) await store.compact(await store.put("a", ""));
  });
  world.on("n3", async (store) => {
    for (let i = 0; i < 300; i++) await store.put("b", "");
  });
  await run(world, async (store) => {
    for (let i = 0; i < 200; i++) await t.notThrowsAsync(store.range("a"));
  });
});

test("concurrent ranges share the command that advances a shard", async (t) => {
  await run(await twoShards(), async (store) => {
    for (const value of "123") await store.put("a", value);
    const applied = () => store.base.all[1].status().appliedIndex;
    const before = applied();
    await Promise.all(Array.from({ length: 100 }, () => store.range("a")));
    t.is(applied() - before, 1);
  });
});
