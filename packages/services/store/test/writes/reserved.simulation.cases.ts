// Deletions that reach the keys of durable objects.
import test from "ava";
import { reserveKeys } from "../../src/face.ts";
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
  });
});

test("objects with another prefix reserve their keys", async (t) => {
  await run(await members(1), async (store) => {
    reserveKeys(store.borrow(), ["shop/data/"]);
    await t.throwsAsync(store.delete({ prefix: "shop/" }), refusal);
    t.is(await store.delete({ prefix: "shop/cache/" }), 0);
  });
});
