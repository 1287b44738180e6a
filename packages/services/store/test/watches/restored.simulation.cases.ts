// Revisions from before a restore, which has lost some writes.
import test from "ava";
import { Machine } from "../../src/core/machine.ts";
import { run } from "../support/run.ts";
import { clients } from "../support/stores.ts";

const jump = (revision) => ({ type: "advance", revision, isAfterLoss: true });
const jumpTo = (store, revision) =>
  Promise.all((store.base.all ?? [store.base]).map((shard) => shard.propose(jump(revision))));
const firstOf = (store, keys, after) =>
  store
    .watch(keys, { from: after + 1 })
    .next()
    .then(
      ({ value }) => value.entry?.value ?? "deleted",
      ({ code }) => code,
    );

for (const groups of [1, 2])
  for (const id of ["g1", "n1"])
    test(`restores: with ${groups} shards, ${id} refuses the lost revisions and serves the others`, async (t) => {
      const world = await clients(1, 1, { options: { groups } });
      const onMember = (act) => run(world, act, "g2");
      const [early, last, reused] = await onMember(async (store) => {
        const lease = await store.lease({ ttlMs: 60_000 });
        await store.put("leased", "", { lease });
        const revisions = [await store.put("tea", "2"), await store.put("tea", "3")];
        // The lease ends between the restore and the jump, and so takes the revision of a lost write.
        await lease[Symbol.asyncDispose]();
        revisions.push(store.revision);
        await jumpTo(store, 10_000);
        await store.put("tea", "5");
        return revisions;
      });
      await world.runFor(1_000);
      await run(
        world,
        async (store) => {
          for (const lost of [reused, 9_000]) {
            for (const keys of ["tea", { prefix: "t" }])
              t.is(await firstOf(store, keys, lost), "STORE_COMPACTED");
            await t.throwsAsync(store.get("tea", { revision: lost }), { message: /lost in a restore/ });
            await t.throwsAsync(store.range({}, { revision: lost }), { code: "STORE_COMPACTED" });
          }
          t.is(await firstOf(store, { prefix: "t" }, 1e9), "STORE_COMPACTED");
          t.is(await firstOf(store, { prefix: "t" }, early), "3");
          t.is(await firstOf(store, "tea", last), "5");
          t.is((await store.get("tea", { revision: early })).value, "2");
          const { revision } = await store.range({ prefix: "t" });
          await store.put("tea", "6");
          t.is(await firstOf(store, { prefix: "t" }, revision), "6");
        },
        id,
      );

      // A second restore follows soon, and then its history is compacted.
      const kept = await onMember(async (store) => {
        const { revision } = await store.get("tea");
        await jumpTo(store, 20_000);
        await store.compact(20_000);
        await store.put("tea", "7");
        return revision;
      });
      t.is(await run(world, (store) => firstOf(store, "tea", kept + 64), id), "STORE_COMPACTED");
      t.is(await run(world, (store) => firstOf(store, "tea", kept), id), "7");
    });

test("restores: a snapshot keeps the lost revisions, and a repeated or an old jump adds none", async (t) => {
  const machine = new Machine();
  const put = { type: "transaction", if: [], do: [{ type: "put", key: "a", value: "", lease: 0 }], else: [] };
  const commands = [put, { type: "advance", revision: 500 }, put, jump(1_000), put, jump(1_000)];
  for (const [index, command] of commands.entries()) machine.apply(command, { index, time: 0 });
  const copy = new Machine();
  await copy.restore(
    (async function* () {
      for await (const chunk of machine.snapshot()) yield chunk;
    })(),
  );
  t.deepEqual(copy.state.keyspace.gaps, [[512, 1_000]]);
});
