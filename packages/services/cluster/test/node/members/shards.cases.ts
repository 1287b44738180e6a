import { shardNames, shardsOf } from "@coterie/store/internal/face";
import test from "ava";
import { nextShardNodes } from "../../../src/core/shard-nodes.ts";
import { checkShards } from "../../../src/options.ts";
import { recoverOn } from "../../../src/recovery/recovery.ts";
import { shardVariables } from "../../../src/settings/settings.ts";
import { addressOf, codeOf, founders, Nodes, together } from "../../support/nodes.ts";

const settings = { votersMax: 3, steadyMs: 10_000, replaceAfterMs: 60_000, forgetAfterMs: 600_000 };

/** A node is its id and its traits: down `-`, for long `_`, new `*`, leaving `>`, back `^`, without a disk `~`. */
const nodeOf = (text) => ({
  id: text[0],
  isAlive: !/[-_]/.test(text),
  forMs: text.includes("_") ? 60_000 : text.includes("*") ? 9_999 : 59_999,
  isLeaving: text.includes(">"),
  wasAway: text.includes("^"),
  hasDisk: !text.includes("~"),
});

test("shards: nodes come and go by the rules for voters, and three always stay", (t) => {
  for (const [planned, nodes, wanted] of [
    ["a", "a b", undefined],
    ["a", "a b c", "abc"],
    ["abc", "a b c d e*", "abcd"],
    ["abc", "a b c d^ e~", undefined],
    ["abcd", "a b c d-", undefined],
    ["abcd", "a b c d_", "abc"],
    ["abcd", "a b c", "abc"],
    ["abc", "a b c_", undefined],
    ["abc", "a b c_ d", "abd"],
    ["abcd", "a b_ c d>", "abc"],
    ["abc", "a b c>", undefined],
    ["abc", "a b c~ d", "abd"],
  ]) {
    const sharding = { shards: 9, replicas: 3, nodes: [...planned].map((id) => ({ id })) };
    const next = nextShardNodes(sharding, nodes.split(" ").map(nodeOf), settings);
    t.is(next?.nodes.map(({ id }) => id).join(""), wanted, `${planned}: ${nodes}`);
  }
});

test("shards: the options and variables are checked", (t) => {
  const read = (env) => checkShards(shardVariables(env));
  t.deepEqual(read({ COTERIE_SHARDS: '"9"' }), { shards: 9, replicas: 3 });
  t.deepEqual([read({}), read({ COTERIE_SHARDS: "1" })], [undefined, undefined]);
  for (const env of [{ COTERIE_SHARDS: "nine" }, { COTERIE_SHARDS: "65" }, { COTERIE_SHARDS: "0" }])
    t.throws(() => read(env), { code: "CLUSTER_OPTION", message: new RegExp(`not ${env.COTERIE_SHARDS}`) });
  t.throws(() => read({ COTERIE_SHARDS: "9", COTERIE_REPLICAS: "2" }), { message: /1, 3, 5 or 7/ });
  t.throws(() => read({ COTERIE_REPLICAS: "3" }), { message: /needs store.shards/ });
});

const keys = Array.from({ length: 60 }, (_, i) => `key/${String(i).padStart(2, "0")}`);
const value = "x".repeat(100_000);

/** Three founders with a store of four shards, and the further nodes, which do not have the option. */
async function sharded(seed, more, options = {}) {
  const ids = [...founders, ...more];
  const nodes = new Nodes(seed, [...ids, "z"]);
  for (const id of founders) await nodes.start(id, { ...together, store: { shards: 4 }, ...options });
  await nodes.up(...founders);
  await nodes.ask("a", async (cluster) => {
    const store = await cluster.store();
    for (const key of keys) await store.put(key, value);
  });
  const join = (id) => nodes.start(id, { founders: [], seeds: founders.map(addressOf), ...options });
  for (const id of more) await join(id);
  await nodes.up(...more);
  /** The voters of each shard, as a node sees them. */
  const places = (id) =>
    Object.entries(nodes.world.node(id).status().groups)
      .filter(([name]) => name.startsWith("store"))
      .sort()
      .map(([, { voters }]) => voters.toSorted().join(""));
  const count = (id) =>
    nodes.ask(
      id,
      async (cluster) => (await Array.fromAsync((await cluster.store()).entries({ prefix: "key/" }))).length,
    );
  await nodes.world.runFor(40_000);
  return { nodes, ids, places, count, join };
}

test("shards: each of six nodes holds a part of the store, and every node serves all keys [slow]", async (t) => {
  const disk = { kind: "disk", bytes: 6.5 * 2 ** 30 };
  const measure = async () => ({ store: disk, queues: disk });
  const { nodes, ids, places, count } = await sharded("spread", ["d", "e", "f"], { measure });
  const held = ids.map((id) => places("a").filter((place) => place.includes(id)).length);
  const heldByMajority = (place) => [...place].map((id) => held[ids.indexOf(id)]).sort()[1];
  t.true(places("a").every(({ length }) => length === 3) && Math.min(...held) >= 1, `${places("a")}`);
  for (const id of ids) {
    t.deepEqual(places(id), places("a"));
    t.is(await count(id), keys.length);
    t.is(
      await nodes.ask(id, async (cluster) => (await cluster.store()).metrics().store_keys_total),
      keys.length,
    );
    await nodes.ask(id, (cluster) => cluster.ready({ allVoters: true }));
    const { store_keys, store_bytes, store_bytes_max } = nodes.world.node(id).metrics();
    t.true(Math.abs(store_keys / held[ids.indexOf(id)] - 15) < 13, `${store_keys}`);
    t.deepEqual(
      [Math.floor(store_bytes / 1e6), Math.round(store_bytes_max / 2 ** 20)],
      [6, Math.round(places("a").reduce((sum, place) => sum + 2_048 / heldByMajority(place), 0))],
    );
  }
  const reports = await nodes.ask("a", (cluster) => cluster.reports());
  t.true([...reports.values()].every(({ behind }) => behind < 5));
  const { voters, leader } = nodes.world.node("a").status().groups["store-1"];
  const [to, outside] = [voters.find((id) => id !== leader), ids.find((id) => !voters.includes(id))];
  await nodes.ask(outside, (cluster) => cluster.transferLeadership({ group: "store-1", to }));
  t.is(nodes.world.node(to).status().groups["store-1"].role, "leader");
  await nodes.ask(outside, (cluster) => cluster.transferLeadership());
  t.deepEqual(nodes.warnings, []);
});

test("shards: a restart moves nothing, and the shards of a lost node get new replicas [slow]", async (t) => {
  const { nodes, places, count } = await sharded("lost", ["d", "e"]);
  const before = places("b");
  nodes.world.crash("a");
  await nodes.world.runFor(40_000);
  await nodes.start("a");
  await nodes.up("a");
  await nodes.world.runFor(20_000);
  t.deepEqual(places("a"), before);
  nodes.world.crash("a");
  // Each node's first proposal of a placement fails.
  const refused = new Set<string>();
  for (const id of ["b", "c", "d", "e"]) {
    const { record } = nodes.world.node(id).tokenKeeper;
    const propose = record.propose.bind(record);
    record.propose = (command, wait) => {
      if (command.type !== "place" || refused.has(id)) return propose(command, wait);
      refused.add(id);
      return Promise.reject(new Error("No majority."));
    };
  }
  await nodes.world.runFor(120_000);
  t.true(refused.size > 0);
  t.true(
    places("b").every((place) => place.length === 3 && !place.includes("a")),
    `${places("b")}`,
  );
  nodes.world.crash("b");
  t.is(await count("c"), keys.length);
  // A recovery opens the journal, which the node must no longer write.
  const id = ["c", "d", "e"].find((one) => places("c").some((place) => !place.includes(one)));
  const missing = shardNames("store", 4).filter((_, i) => !places("c")[i].includes(id));
  await nodes.ask(id, (cluster) => cluster.close());
  const error = await nodes.ask(id, ({ host }) => recoverOn(host.disk, id, true).catch((error) => error));
  t.true(
    error.message.includes(`has 4 shards, and ${id} does not hold ${missing.join(", ")}.`),
    error.message,
  );
});

test("shards: one of three nodes is recovered with all keys, even those whose migration it has missed [slow]", async (t) => {
  const { nodes, places, count, join } = await sharded("survivor", []);
  await nodes.ask("a", async (cluster) => {
    const [source, target] = shardsOf(await cluster.store());
    const range = { from: "", to: "key/" };
    const { revision: until } = await source.propose({ type: "advance", revision: 1_000_000 });
    const entries = [{ key: "a", value: "", revision: 1, createRevision: 1, version: 1, lease: 0 }];
    for (const shard of [source, target])
      if (!(await cluster.store()).base.all[shard === source ? 0 : 1].owned.has(range))
        await shard.propose({ type: "take", keys: range, from: 3, until, entries });
  });
  const owners = () =>
    nodes.ask(
      "a",
      async (cluster) => (await cluster.store()).base.all.filter(({ owned }) => owned.find("a")).length,
    );
  t.true((await owners()) > 1);
  for (const id of ["b", "c"]) nodes.world.crash(id);
  await nodes.ask("a", (cluster) => cluster.close());
  await nodes.ask("a", ({ host }) => recoverOn(host.disk, "a", true));
  nodes.world.crash("a");
  await nodes.start("a");
  t.true(await nodes.up("a"));
  t.deepEqual([await count("a"), await owners()], [keys.length, 1]);
  await nodes.ask("a", async (cluster) => (await cluster.store()).put("key/new", "value"));
  for (const id of ["b", "c"]) nodes.world.wipe(id);
  for (const id of ["b", "c"]) await join(id);
  await nodes.world.runFor(90_000);
  t.deepEqual(places("b"), ["abc", "abc", "abc", "abc"]);
  nodes.world.crash("a");
  t.deepEqual([await count("b"), nodes.world.failures], [keys.length + 1, []]);
});

test("shards: a node with an empty disk is ready only once it has its replicas again [slow]", async (t) => {
  const { nodes, ids, count } = await sharded("emptied", ["d"]);
  for (const id of ids) {
    nodes.world.crash(id);
    nodes.world.wipe(id);
    await nodes.start(id);
    t.true(await nodes.up(id));
    await nodes.ask(id, (cluster) => cluster.ready({ allVoters: true, timeoutMs: 120_000 }));
  }
  t.is(await count("a"), keys.length);
});

test("shards: a node leaves once others have its replicas, but not below three nodes [slow]", async (t) => {
  const { nodes, places, count, join } = await sharded("leaving", ["d", "e"]);
  await nodes.ask("a", (cluster) => cluster.leave());
  nodes.world.crash("a");
  nodes.world.crash("d");
  await nodes.ask("b", (cluster) => cluster.remove("d"));
  t.deepEqual(places("b"), ["bce", "bce", "bce", "bce"]);
  t.is(await nodes.ask("b", (cluster) => codeOf(cluster.leave())), "CLUSTER_MEMBER");
  await join("z");
  await nodes.up("z");
  await nodes.ask("b", (cluster) => cluster.leave());
  nodes.world.crash("b");
  nodes.world.crash("c");
  t.is(await count("z"), keys.length);
});

test("shards: the options do not change a store that exists, and say so", async (t) => {
  const nodes = new Nodes("exists", ["a"]);
  await nodes.start("a", { founders: ["a"] });
  await nodes.up("a");
  await nodes.ask("a", async (cluster) => (await cluster.store()).put("key", "value"));
  nodes.world.crash("a");
  await nodes.start("a", { founders: ["a"], store: { shards: 4 } });
  await nodes.up("a");
  t.is(await nodes.ask("a", async (cluster) => (await (await cluster.store()).get("key")).value), "value");
  t.regex(nodes.warnings.join(), /The store already has no shards/);
});
