// Deletions that reach the keys of durable objects.
import test from "ava";
import { keysWithPrefix } from "../../src/core/key-range.ts";
import { isReserved, reserveKeys } from "../../src/reserved-keys.ts";
import { run } from "../support/run.ts";
import { bothWays, members } from "../support/stores.ts";

const refusal = { code: "STORE_OPTION", message: /Nothing was deleted.*Name a prefix/ };

bothWays("a deletion reaches either the keys of objects or others", async (t, start) => {
  await run(await start(1), async (store) => {
    for (const key of ["!", "$objects/data/a", "cache/a"]) await store.put(key, "");
    for (const keys of [{}, { prefix: "" }, { prefix: "$" }, { to: "b" }, { from: "$objects/d" }]) {
      await t.throwsAsync(store.delete(keys), refusal);
      await t.throwsAsync(store.txn({ else: [{ delete: keys }] }), refusal);
    }
    const counts = [];
    for (const keys of [{ prefix: "cache/" }, { to: "$objects/" }, { prefix: "$objects/" }])
      counts.push(await store.delete(keys));
    t.deepEqual(counts, [1, 1, 1]);
    for (const key of ["!", "cache/a"]) await store.put(key, "");
    t.is(await store.delete({}), 2, "a store without objects has nothing to protect");
  });
});

test("a deletion in parts spares objects too", async (t) => {
  const world = await members(1, 1, { groups: 2 });
  await run(world, (store) => store.base.migrate(0, { from: "m", to: null }, 1));
  await run(world, async (store) => {
    // Neither shard's keys can migrate, so no single transaction can delete all.
    for (const key of ["!", "z"]) await store.put(key, "x".repeat(600_000));
    await store.put("$objects/data/a", "");
    await t.throwsAsync(store.delete({}), refusal);
    t.deepEqual([await store.delete({ prefix: "$objects/" }), await store.delete({})], [1, 2]);
  });
});

test("objects with another prefix reserve their keys", async (t) => {
  await run(await members(1), async (store) => {
    reserveKeys(store.borrow(), ["shop/data/", "shop/history"]);
    t.false(isReserved(store.base, keysWithPrefix("shop/history/")));
    await t.throwsAsync(store.delete({ prefix: "shop/" }), refusal);
    t.is(await store.delete({ prefix: "shop/cache/" }), 0);
  });
});
