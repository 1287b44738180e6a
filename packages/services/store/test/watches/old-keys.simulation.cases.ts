// Watches that start at a key's revision after the store has compacted it.
import test from "ava";
import { CompactedError } from "../../src/errors.ts";
import { unchangedUntil } from "../../src/node/watches/unchanged-key.ts";
import { run } from "../support/run.ts";
import { clients } from "../support/stores.ts";

for (const groups of [1, 2])
  for (const id of ["g1", "n1"])
    test(`old keys: with ${groups} shards, a watch on ${id} fails only if it may have missed a change`, async (t) => {
      const world = await clients(1, 1, { options: { groups } });
      const from = await run(
        world,
        async (store) => {
          const keys = ["same", "put", "deleted", "missed", "gone"];
          const { revision } = await store.txn({ do: keys.map((put) => ({ put, value: "old" })) });
          await store.put("missed", "new");
          await store.delete("gone");
          if (groups > 1) await store.base.migrate(0, { from: "m", to: null }, 1);
          await store.put("z", "");
          await store.put("a", "");
          await store.compact(store.revision);
          // The first shard now forgets that it has owned the keys.
          if (groups > 1) await store.base.migrate(0, { from: "k", to: "l" }, 1);
          for (const value of ["new", "newer"]) await store.put("put", value);
          await store.delete("deleted");
          return revision + 1;
        },
        "g1",
      );
      const keys = ["same", "put", "deleted", "missed", "gone", { prefix: "same" }];
      const firsts = await run(
        world,
        async (store) =>
          keys.map((key) =>
            store
              .watch(key, { from })
              .next()
              .then(
                ({ value }) => value.entry?.value ?? null,
                ({ code }) => code,
              ),
          ),
        id,
      );
      await world.runFor(2_000);
      await run(world, (store) => store.put("same", "later"), id);
      t.deepEqual(await run(world, () => Promise.all(firsts), id), [
        "later",
        "new",
        null,
        ...Array(3).fill("STORE_COMPACTED"),
      ]);
    });

test("old keys: the search outruns compaction, and hides no restore", async (t) => {
  let compacted = 700;
  const busy = async (revision = 1_000) => {
    if (revision < ++compacted) throw new CompactedError(revision, compacted);
    return { revision, entries: revision < 800 ? [{ revision: 5 }] : [] };
  };
  t.true((await unchangedUntil(busy, 5)) < 800);
  const restored = async () => ({ revision: 1e12, restoredAt: 1e12, entries: [{ revision: 5 }] });
  t.deepEqual([await unchangedUntil(restored, 5), await unchangedUntil(restored, 6)], [1e12, undefined]);
});
