import { calmRaft } from "@coterie/raft/test/calm-raft";
import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { createStore } from "../src/index.ts";

/** Three nodes with a store. */
async function open(seed, groups) {
  const world = new World({
    seed,
    nodes: 3,
    start: (host, voters) => createStore(host, { log: calmRaft, voters, groups }),
  });
  await world.until(() => world.ids.every((id) => world.node(id)?.status().leader != null), 10_000);
  return world;
}

/** Everything that must not grow while calls fail. */
const left = (store) => {
  const metrics = Object.entries(store.metrics());
  return metrics.filter(([name]) => /^(pending_|store_watches|store_leases)/.test(name));
};

const fill = (store) => store.txn({ do: ["a", "b", "c"].map((put) => ({ put, value: "old" })) });

const settled = { at: "n1", settleMs: 300 };

const calls = {
  put: (store, wait) => store.put("a", "new", wait),
  get: (store, wait) => store.get("a", wait),
  delete: (store, wait) => store.delete("a", wait),
  txn: (store, wait) =>
    store.txn({ if: [["a", "version", ">", 0]], do: [{ get: "b" }, { put: "a", value: "x" }] }, wait),
  compact: (store, wait) => store.compact(store.revision, wait),
  async entries(store, wait) {
    for await (const _ of store.entries({}, { limit: 2, ...wait }));
  },
  async lease(store, wait) {
    const lease = await store.lease({ ttlMs: 200, ...wait });
    lease[Symbol.asyncDispose]().catch(() => {});
  },
};
test("interrupted calls leave nothing behind", async (t) => {
  const world = await open("interrupted");
  for (const [i, [name, call]] of Object.entries(calls).entries()) {
    // One call is interrupted in all ways, and each of the others in one.
    const interruptions = i === 0 ? undefined : [["abort", "timeout", "disconnect"][i % 3]];
    // A lease whose grant was interrupted lasts for its TTL.
    const settleMs = name === "lease" ? 1_000 : settled.settleMs;
    t.true(
      (await interruptCall(world, { ...settled, settleMs, interruptions, prepare: fill, call, left })) > 1,
      name,
    );
  }
});

test("an aborted watch leaves nothing behind, whatever it was waiting for", async (t) => {
  const call = async (store, { signal }) => {
    const watch = store.watch({}, { signal });
    const changes = [watch.next(), watch.next()];
    for (const change of changes) change.catch(() => {});
    await store.txn({ do: ["a", "b"].map((put) => ({ put, value: "" })) }, { signal });
    await Promise.all(changes);
    await watch.return();
  };
  const check = { ...settled, call, left, interruptions: ["abort"] };
  t.true((await interruptCall(await open("watch"), check)) > 1);
});

/** Calls on keys that two shards own, which therefore have to migrate or to wait. */
const shardedCalls = {
  txn: (store, wait) => store.txn({ do: ["a", "c"].map((put) => ({ put, value: "new" })) }, wait),
  range: (store, wait) => store.range({}, wait),
  async lease(store, wait) {
    // The first shard may have granted a lease whose number no node has learned.
    const lease = await store.lease({ ttlMs: 900, ...wait });
    lease[Symbol.asyncDispose]().catch(() => {});
  },
};
test("interrupted calls on several shards leave nothing behind [slow]", async (t) => {
  const world = await open("sharded", 2);
  /** The second shard gets the last key again. */
  const prepare = async (store) => {
    await fill(store);
    const { base } = store;
    const keys = { from: "c", to: "c\0" };
    const [first, second] = base.all;
    if (second.owned.has(keys)) return;
    await base.migrate(0, keys, 1);
    while (!second.owned.has(keys) || first.state.migration) await store.get("c");
  };
  for (const [name, call] of Object.entries(shardedCalls))
    t.true((await interruptCall(world, { at: "n1", prepare, call, left })) > 1, name);
});
