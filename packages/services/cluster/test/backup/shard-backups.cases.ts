import test from "ava";
import { backupTo, problemsOf, restored, single, TestBucket, wallOf } from "../support/backups.ts";
import { addressOf, began, codeOf, founders, Nodes, sleep, together } from "../support/nodes.ts";

const ids = [...founders, "d", "e"];
/** Counters that are far apart, between values that make the shards migrate. */
const counters = Array.from({ length: 6 }, (_, i) => `key/${i}`);

/** Five nodes with three shards. `a` and `e` each count through the keys and a queue, one write after the other. */
async function counting(seed, options = {}) {
  const nodes = new Nodes(seed, ids);
  for (const id of ids) await nodes.start(id, { ...together, store: { shards: 3 }, steadyMs: 0, ...options });
  await nodes.up(...ids);
  await nodes.ask("a", async (cluster) => {
    await (await cluster.queues()).open("counts");
    for (const key of counters)
      for (let i = 0; i < 8; i++) await (await cluster.store()).put(`${key}/${i}`, "x".repeat(100_000));
  });
  await nodes.world.runFor(15_000);
  // c takes the backups, and its calls reach the leader of the queues late. The writers pass them unless the leaders hold them back.
  await nodes.ask("a", (cluster) => cluster.transferLeadership({ group: "cluster", to: "c" }));
  await nodes.ask("a", (cluster) => cluster.transferLeadership({ group: "queues", to: "b" }));
  nodes.world.disturb({ pairs: [["c", "b"]], factor: 100 });
  const done = { a: 0, e: 0 };
  for (const id of ["a", "e"])
    nodes.world.on(id, async (cluster) => {
      const [store, queue] = [await cluster.store(), await (await cluster.queues()).open(`counts-${id}`)];
      for (;;) {
        // A put through a node that fails has an unknown outcome.
        for (const key of counters)
          while ((await codeOf(store.put(`${key}/${id}`, String(done[id] + 1)))) !== "done")
            await sleep(cluster, 1);
        await queue.put(null);
        done[id]++;
        await sleep(cluster, 20);
      }
    });
  await nodes.world.runFor(500);
  const leaders = Object.values(nodes.world.node("a").status().groups).map(({ leader }) => leader);
  return { nodes, done, leaders: new Set(leaders).size };
}

/** Checks that a restored cluster has a prefix of each writer's steps. Returns the rounds that both have completed. */
async function roundsIn(t, nodes) {
  return nodes.ask("a", async (cluster) => {
    const [store, rounds] = [await cluster.store(), {}];
    for (const id of ["a", "e"]) {
      const steps = await Promise.all(
        counters.map(async (key) => Number((await store.get(`${key}/${id}`))?.value ?? 0)),
      );
      rounds[id] = (await (await (await cluster.queues()).open(`counts-${id}`)).counts()).ready;
      steps.push(rounds[id]);
      t.true(
        steps.every((step, i) => step <= (steps[i - 1] ?? step) && step >= steps[0] - 1),
        `${steps}`,
      );
    }
    const all = await Array.fromAsync(store.entries({ prefix: "key/" }));
    t.is(all.filter(({ value }) => value.length === 100_000).length, 48);
    return rounds;
  });
}

const shardsIn = (nodes) =>
  Object.keys(nodes.world.node("a").status().groups).filter((name) => name.startsWith("store"));

test("shards: a backup has all shards and the queues at one moment, and may be restored into more shards [slow]", async (t) => {
  const { nodes, done, leaders } = await counting("backup");
  t.true(leaders > 1);
  for (const [store, shards] of [
    [undefined, 3],
    [{ shards: 4 }, 4],
  ]) {
    const before = { ...done };
    const chunks = await nodes.ask("c", (cluster) => Array.fromAsync(cluster.backup()));
    const restore = async function* () {
      yield* chunks;
    };
    const copy = await single("restored", { restore, store });
    const rounds = await roundsIn(t, copy);
    t.true(before.a > 0 && rounds.a >= before.a && rounds.e >= before.e);
    t.is(shardsIn(copy).length, shards);
  }
  t.deepEqual(nodes.warnings, []);
});

test("shards: every point of a continuous backup is of one moment, also after a leader has failed [slow]", async (t) => {
  const bucket = new TestBucket();
  const { nodes, done, leaders } = await counting(
    "continuous",
    backupTo(bucket, { backlogBytesMax: 2 ** 26 }),
  );
  t.true(leaders > 1);
  const moments = [];
  const note = async () => {
    const before = { ...done };
    await nodes.world.runFor(1_200);
    moments.push({ at: wallOf(nodes), before });
  };
  for (let i = 0; i < 2; i++) await note();
  nodes.world.crash("b");
  await nodes.world.runFor(5_000);
  await note();
  t.deepEqual(await problemsOf(bucket), []);
  for (const { at, before } of moments) {
    const copy = await restored(bucket, { at });
    const rounds = await roundsIn(t, copy);
    t.true(rounds.a >= before.a && rounds.e >= before.e);
  }
});

test("shards: a store without shards is divided by a restore", async (t) => {
  const plain = await single("plain", {});
  const chunks = await plain.ask("a", async (cluster) => {
    for (let i = 0; i < 40; i++) await (await cluster.store()).put(`key/${i}`, "x".repeat(100_000));
    return Array.fromAsync(cluster.backup());
  });
  const restore = async function* () {
    yield* chunks;
  };
  const nodes = await single("divided", { restore, store: { shards: 2, replicas: 1 } }, ["a", "b"]);
  await nodes.start("b", { founders: [], seeds: [addressOf("a")] });
  await nodes.world.runFor(30_000);
  const held = ["a", "b"].map((id) => nodes.world.node(id).metrics().store_keys);
  t.true(held[0] + held[1] === 40 && Math.min(...held) > 5, `${held}`);
});

test("a node that has left reports no problem of the backup [slow]", async (t) => {
  const nodes = await began("left", founders, backupTo(new TestBucket()));
  await nodes.ask("a", (cluster) => cluster.leave());
  await nodes.world.runFor(30_000);
  const lines = nodes.world
    .node("b")
    .status()
    .decisions.map(({ text }) => text);
  t.notRegex(lines.join(), /lacks the latest/);
  t.is(nodes.world.node("b").status().backup.problem, undefined);
});

test("shards: a late duplicate of its first request does not end a backup [slow]", async (t) => {
  let duplicates = 0;
  const prepare = ({ transport, clock }) => {
    const open = transport.open.bind(transport);
    transport.open = (name, ...rest) => {
      const channel = open(name, ...rest);
      const send = channel.send.bind(channel);
      if (name === "cluster/calls")
        channel.send = (...args) => {
          if (args[1].body?.message?.copies)
            clock.wake(clock.now() + 100, () => (duplicates += Number(send(...args))));
          return send(...args);
        };
      return channel;
    };
  };
  const nodes = await began("duplicates", founders, { store: { shards: 2 }, prepare });
  await nodes.ask("c", async (cluster) => {
    // The backup pauses between the pieces of a large copy.
    for (let i = 0; i < 12; i++) await (await cluster.store()).put(`key/${i}`, "x".repeat(100_000));
    for await (const _ of cluster.backup()) await sleep(cluster, 500);
  });
  t.true(duplicates > 0);
});
