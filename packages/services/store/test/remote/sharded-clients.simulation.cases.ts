// Clients of a sharded store, through gateways that hold no replica.

import { OutcomeUnknownError, StoppedError, TimeoutError } from "@coterie/log-engine";
import { createRaft } from "@coterie/raft";
import { Access, Gateway } from "@coterie/service-kit/internal/gateway";
import { serveSimulated, simulatedLink } from "@coterie/service-kit/internal/testing";
import { World } from "@coterie/simulation";
import test from "ava";
import { createStore, storeView } from "../../src/index.ts";
import { remoteStore, storeMethods } from "../../src/remote.ts";
import { run } from "../support/run.ts";

const codeOf = (call) =>
  call.then(
    () => "allowed",
    ({ code }) => code,
  );

/** Begins a call of the client. Resolves with a function that runs the world until the call has ended. */
const begin = (world, act) =>
  run(world, async (store) => {
    const call = act(store);
    return () => run(world, () => call);
  });

/** The client n1, the gateways g1 and g2, and m1, which holds both shards. The second shard owns the keys from "m". */
async function cluster(seed, { accessOf, settings = { groups: 2 }, gateways = ["g1", "g2"] } = {}) {
  const client = {};
  const world = new World({
    seed,
    nodes: ["n1", "g1", "g2", "m1"],
    machines: { peers: () => ["n1", ...gateways] },
    async start(host) {
      if (host.id === "n1")
        return remoteStore(host, Object.assign(client, simulatedLink(host, gateways)).link);
      const members = settings.groups > 1 ? { members: () => [{ id: "m1" }] } : {};
      const store = await createStore(host, { log: createRaft, voters: ["m1"], ...settings, ...members });
      const services = { store: async (gateway) => storeMethods(gateway, store) };
      serveSimulated(new Gateway(host, { services }), accessOf);
      return store;
    },
  });
  await world.runFor(8_000);
  if (settings.groups > 1) await run(world, ({ base }) => base.migrate(0, { from: "m", to: null }, 1), "m1");
  await world.runFor(1_000);
  return { world, client };
}

test("shards: a gateway without a replica serves every call, within the client's scopes", async (t) => {
  const scopes = ["a/", "z/"].map((prefix) => ({ service: "store", right: "write", prefix }));
  const { world, client } = await cluster(1, { accessOf: (id) => new Access(id, scopes) });
  t.is(world.node("g1").metrics().store_groups_held, 0);
  const lease = await run(world, (store) => store.lease({ ttlMs: 10_000 }));
  const first = await run(world, (store) => store.put("z/1", "z", { lease }));
  world.crash(client.link.node);
  await world.runFor(25_000);
  t.false(lease.lost.aborted);
  t.true((await run(world, (store) => store.put("a/1", "a"))) > first);
  const { results } = await run(world, (store) =>
    store.txn({ do: [{ get: "z/1" }, { delete: { prefix: "a/" } }] }),
  );
  t.deepEqual([results[0].value, results[1]], ["z", 1]);
  for (const call of [
    (store) => store.put("b", ""),
    (store) => store.range({}),
    (store) => store.watch({}).next(),
  ])
    t.is(await codeOf(run(world, call)), "COTERIE_ACCESS_DENIED");
  await run(world, () => lease[Symbol.asyncDispose]());
  t.is(await run(world, (store) => store.get("z/1")), null);
});

test("shards: large results come in pieces, and a costly transaction is refused [slow]", async (t) => {
  const { world, client } = await cluster(2);
  const keys = ["a1", "a2", "a3", "a4", "z1", "z2", "z3"];
  for (const key of keys) await run(world, (store) => store.put(key, "x".repeat(300_000)), "m1");
  const query = {
    revision: 0,
    if: [],
    do: [{ type: "get", keys: { from: "", to: null }, limit: 99 }],
    else: [],
  };
  const { value } = await run(world, () => client.link.call("store.read", { query, seen: 0 }));
  t.deepEqual([value.answers[0].entries.length, value.answers[0].more], [4, true]);
  const page = await run(world, (store) => store.range({}));
  t.deepEqual([page.entries.map(({ key }) => key), page.rest], [keys, null]);

  const told = await run(world, async (store) => {
    const watch = store.watch({}, { from: 2 });
    return Promise.all(keys.map(async () => (await watch.next()).value.key));
  });
  t.deepEqual(told, keys);
  // The first is too costly in one shard, the second only in both together.
  for (const gets of [Array(60).fill("a1"), [...Array(30).fill("a1"), ...Array(30).fill("z1")]])
    t.is(await codeOf(run(world, (store) => store.txn({ do: gets.map((get) => ({ get })) }))), "STORE_LIMIT");
  await run(world, (store) => store.compact(store.revision));
  t.is(await codeOf(run(world, (store) => store.watch({}, { from: 2 }).next())), "STORE_COMPACTED");
});

for (const groups of [1, 2])
  test(`a client of ${groups > 1 ? "shards" : "one group"} watches each change once, wherever some of them fill a response [slow]`, async (t) => {
    const { world } = await cluster(1, { settings: { groups }, ...(groups === 1 && { gateways: ["m1"] }) });
    const after = await run(world, (store) => store.put("start", ""), "m1");
    // A change has its previous value too, so one that replaces a large value exceeds a response.
    const writes = [
      ["a", 600_000],
      ["a", 600_001],
      ["a", 600_002],
      ["b", 1],
      ["z", 600_000],
      ["z", 600_001],
      ["b", 2],
    ];
    for (const [key, length] of writes) await run(world, (store) => store.put(key, "x".repeat(length)), "m1");
    const seen = await run(world, async (store) => {
      const all = [];
      for await (const { key, entry } of store.watch({}, { from: after + 1 }))
        if (all.push([key, entry.value.length]) === writes.length) return all;
    });
    t.deepEqual(seen, writes);
  });

test("shards: a write whose connection ends is not sent again, and abandoned reads hold up no others [slow]", async (t) => {
  const { world, client } = await cluster(3);
  await run(world, (store) => store.put("z", ""));
  const { revision } = world.node("m1");
  const put = await begin(world, (store) => store.put("z", "").catch((error) => error));
  await world.until(() => world.node("m1").revision > revision, 1_000);
  world.on("n1", () => client.cut());
  t.like(await put(), { code: "LOG_OUTCOME_UNKNOWN", mayCommit: true });
  const many = (options) => (store) =>
    Promise.allSettled(Array.from({ length: 150 }, () => store.get("z", options)));
  const heal = world.partition(["m1"], ["g1", "g2"]);
  await run(world, many({ timeoutMs: 200 }));
  heal();
  t.deepEqual([...new Set((await run(world, many({}))).map(({ value }) => value?.version))], [2]);
});

test("shards: a client never sends a put again after an unknown outcome", async (t) => {
  const { world, client } = await cluster(7);
  const faults = {
    unknown: () => Promise.reject(new OutcomeUnknownError()),
    timeout: () => Promise.reject(new TimeoutError("A put", 1, null, true)),
    stopped: () => Promise.reject(new StoppedError(true)),
    cut: () => new Promise(() => client.cut()),
    silence: () => new Promise(() => {}),
  };
  // The gateway applies the put, and then has the fault. A second attempt would succeed.
  let fault: (() => Promise<unknown>) | undefined;
  for (const { base } of [world.node("g1"), world.node("g2")]) {
    const propose = base.propose.bind(base);
    base.propose = async (...args) => {
      const result = await propose(...args);
      const now = fault;
      fault = undefined;
      return now ? now() : result;
    };
  }
  // The first put also finds out that the store has no sessions.
  for (const [i, name] of ["cut", ...Object.keys(faults)].entries()) {
    fault = faults[name];
    const key = `z${i}`;
    const error = await run(world, (store) => store.put(key, "", { timeoutMs: 2_000 }).catch((e) => e));
    await world.runFor(500);
    const { version } = await run(world, (store) => store.get(key), "m1");
    t.deepEqual([version, error.mayCommit], [1, true], name);
  }
});

test("shards: a new watch repeats nothing old, and misses no change with a revision below the client's", async (t) => {
  const { world, client } = await cluster(4);
  const lease = await run(world, (store) => store.lease({ ttlMs: 20_000 }), "m1");
  await run(world, (store) => store.put("z", "", { lease }), "m1");
  lease.stop();
  for (let i = 0; i < 5; i++) await run(world, (store) => store.put("a", "old"));
  await world.runFor(15_000);
  const seen = world.node("n1").revision;
  const heal = world.partition(["n1"], ["g1", "g2"]);
  const next = await begin(world, (store) => store.watch({}).next());
  await world.runFor(7_000);
  heal();
  const { value } = await next();
  t.like(value, { type: "delete", key: "z" });
  t.true(value.revision < seen);

  const cursor = { keys: { from: "", to: null }, after: 1, skip: 0, starts: [2 ** 40, 2 ** 40] };
  await codeOf(
    run(world, () => client.link.call("store.changes", cursor, { isPoll: true, timeoutMs: 3_000 })),
  );
  t.true(world.node("m1").revision < 2 ** 20);
});

test("shards: a watch without changes stays ahead of compactions, and resumes on another gateway", async (t) => {
  const { world, client } = await cluster(5);
  const next = await begin(world, (store) => store.watch("z", { from: 2 }).next());
  for (let i = 0; i < 5; i++) await run(world, (store) => store.put("a", ""), "m1");
  const { revision } = await run(world, (store) => store.range({}), "m1");
  await world.runFor(3_000);
  await run(world, (store) => store.compact(revision), "m1");
  world.crash(client.link.node);
  await run(world, (store) => store.put("z", ""), "m1");
  t.is((await next()).value.key, "z");
});

test("shards: a client goes on when its store becomes sharded", async (t) => {
  const settings = { groups: 1 };
  const { world } = await cluster(6, { settings, gateways: ["m1"] });
  await run(world, (store) => store.put("a", ""));
  settings.groups = 2;
  world.crash("m1");
  world.start("m1");
  await world.runFor(5_000);
  await run(world, (store) => store.get("a"));
  await run(world, (store) => store.put("a", ""));
  t.is((await run(world, (store) => store.get("a"))).version, 2);
});

test("shards: a typed view lists, watches and updates keys in both shards", async (t) => {
  const { world } = await cluster(9);
  for (const node of ["n1", "g1"])
    await run(
      world,
      async (store) => {
        const counts = storeView(store, "");
        await store.delete({});
        await using changes = counts.watch({ from: (await counts.list()).revision + 1 });
        for (const key of ["z", "a", "z"]) await counts.update(key, (count = 0) => count + 1);
        const pair = ({ key, value }) => `${key}=${value}`;
        const seen = [await changes.next(), await changes.next(), await changes.next()];
        t.is(seen.map(({ value }) => pair(value)).join(), "z=1,a=1,z=2");
        const first = await counts.list({ limit: 1 });
        const second = await counts.list({ after: first.next, revision: first.revision });
        t.is([...first.entries, ...second.entries].map(pair).join(), "a=1,z=2");
      },
      node,
    );
});
