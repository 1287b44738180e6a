// Each rule for a call holds alone, and at each position of a batch. Add a row for each new rule.
import { deepEqual } from "node:assert/strict";
import { asRunningWork } from "@coterie/node-kit";
import { Access } from "@coterie/service-kit/internal/gateway";
import test from "ava";
import { run } from "../support/run.ts";
import { clients } from "../support/stores.ts";

const [denied, limit] = ["AccessDeniedError", "StoreLimitError"];
const access = new Access("token", [
  { service: "store", right: "write", prefix: "k/own" },
  { service: "store", right: "read", prefix: "k/read" },
]);
const large = "x".repeat(6_000);
const put = (key) => ({ put: key, value: "2" });
const exists = (key) => [[key, "version", ">", 0]];

/** A call and its error. A node has all rights, so `denied` applies only to clients. */
const tables = {
  write: [
    [(store) => store.put("k/own", "1")],
    [(store, lease) => store.put("k/own", "1", { lease })],
    [(store) => store.put("k/own", "1", { lease: { id: 99_999 } }), "LeaseLostError"],
    [(store) => store.put("k/own", large), limit],
    [(store) => store.put("k/read", "1"), denied],
    [(store) => store.put("", "1"), "StoreOptionError"],
    [(store) => store.delete("k/own")],
    [(store) => store.delete("k/read"), denied],
    [(store) => store.txn({ if: exists("k/read"), do: [put("k/own")] })],
    [(store) => store.txn({ if: exists("k/secret"), do: [put("k/own")] }), denied],
    [(store) => store.txn({ do: [put("k/own"), put("k/read")] }), denied],
    [(store) => store.txn({ if: exists("k/own"), do: [put("k/own")], else: [put("k/read")] }), denied],
  ],
  "write to the reserve": [
    [(store) => asRunningWork(() => store.put("k/own", large))],
    [(store) => asRunningWork(() => store.put("k/read", "")), denied],
    [(store) => store.put("k/own/2", large), limit],
    [(store) => store.delete("k/own")],
  ],
  read: [
    [(store) => store.get("k/own")],
    [(store) => store.get("k/own", { revision: 2 })],
    [(store) => store.get("k/own/none")],
    [(store) => store.get("k/read")],
    [(store) => store.get("k/secret"), denied],
    [(store) => store.get("k/secret/none"), denied],
    [(store) => store.get(""), "StoreOptionError"],
  ],
};

/** `play` makes some calls, and returns their outcomes and all entries. */
async function open(id, isBatched) {
  const world = await clients(1, 1, { accessOf: () => access });
  const onNode = (act) => run(world, act, "g1");
  await onNode(async (store) => {
    await store.base.propose({ type: "limit", bytesMax: 5_000 });
    for (const key of ["k/own", "k/read", "k/secret", "k/own"]) await store.put(key, key);
    await store.base.propose({ type: "grant", ttlMs: 3_600_000, lease: 7 });
  });
  // A client connects, and then asks what its gateway takes.
  for (let i = 0; i < 3; i++) await run(world, (store) => store.delete("k/own/none"));
  await world.runFor(500);
  const call = async (store, rows) => {
    const calls = [];
    for (const [act] of rows) {
      calls.push(act(store, { id: 7 }).catch(({ name }) => ({ error: name })));
      if (!isBatched) await calls.at(-1);
    }
    return Promise.all(calls);
  };
  return {
    async play(rows) {
      const ends = await run(world, (store) => call(store, rows), id);
      const { entries, revision } = await onNode((store) => store.range({}));
      // The history counts towards the limit.
      if (!tables.read.includes(rows[0]))
        await onNode((store) => store.base.propose({ type: "compact", revision }));
      return { ends, entries };
    },
    work: () => world.node("g1").status().lastIndex + world.links.n1.metrics().calls_total,
  };
}

for (const [what, who, id] of [
  ...Object.keys(tables).map((name) => [name, "client", "n1"]),
  ["write", "node", "g1"],
  ["write to the reserve", "node", "g1"],
])
  test(`rules: a ${who}'s ${what} ends the same alone and next to any other [slow]`, async (t) => {
    const [alone, batched] = [await open(id, false), await open(id, true)];
    for (const outer of tables[what])
      for (const inner of tables[what]) {
        const rows = [outer, inner, outer];
        const about = rows.map(String);
        const wanted = await alone.play(rows);
        const errors = rows.map(([, error]) => (who === "node" && error === denied ? undefined : error));
        deepEqual([about, wanted.ends.map((end) => end?.error)], [about, errors]);
        deepEqual([about, await batched.play(rows)], [about, wanted]);
      }
    t.true(batched.work() < 0.9 * alone.work());
  });
