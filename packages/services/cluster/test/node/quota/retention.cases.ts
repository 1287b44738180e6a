// What may delete finished runs, finished jobs and old revisions, and what may not.
import { defineWorkflow, runsOf } from "@coterie/objects/workflows";
import { heldGroupsOf } from "@coterie/store/internal/face";
import test from "ava";
import { historyOfGroup, steadyShareOf } from "../../../src/core/quota.ts";
import { HistoryBound } from "../../../src/node/quota/history-bound.ts";
import { historyVariable } from "../../../src/settings/settings.ts";
import { codeOf, founders, Nodes, sleep, together } from "../../support/nodes.ts";

const [MiB, GiB, hour, day] = [2 ** 20, 2 ** 30, 3_600_000, 86_400_000];
const spaces = (bytes) => ({ store: { kind: "disk", bytes }, queues: { kind: "disk", bytes } });

async function single(seed, options) {
  const [nodes, lines, volume] = [new Nodes(seed, ["a"]), [], { freeBytes: GiB, totalBytes: GiB }];
  const measure = async () => ({ ...spaces(GiB), volume });
  const start = async (more) => {
    await nodes.start("a", { founders: ["a"], measure, log: (line) => lines.push(line), ...more });
    await nodes.up("a");
  };
  await start(options);
  const restart = (more) => {
    nodes.world.crash("a");
    return start(more);
  };
  return { nodes, lines, volume, restart, ask: (act) => nodes.ask("a", act) };
}

test("retention: only the quota deletes runs and jobs [slow]", async (t) => {
  const { ask, volume, lines } = await single("kept", { quotaBytes: MiB });
  await ask(async (node) => {
    const [tasks, store, queues] = [await node.tasks(), await node.store(), await node.queues()];
    const objects = await node.objects({ order: defineWorkflow({ run: async () => 1 }) });
    await objects.get("order", "1").start();
    await tasks.work("mail", () => 1);
    await tasks.add("mail", "x".repeat(150_000));
    await sleep(node, 3_000);
    const { historyBytes } = queues.metrics();
    t.true(historyBytes > 150_000);
    volume.freeBytes = 0;
    await sleep(node, 5_000);
    t.is(await codeOf(objects.get("order", "2").start()), "OBJECTS_LIMIT");
    t.is(await codeOf(tasks.add("mail", "x".repeat(2_000), { whenFull: "refuse" })), "QUEUE_FULL");
    volume.freeBytes = GiB;
    await sleep(node, 3_000);
    await tasks.add("waiting", "x".repeat(400_000));
    await store.put("key", "x".repeat(470_000));
    await sleep(node, 5_000);
    t.deepEqual(
      [await runsOf(objects).result("order", "1"), queues.metrics().historyBytes],
      [1, historyBytes],
    );
    await store.delete("key");
    await sleep(node, 2_000);
    await tasks.add("mail", "x".repeat(150_000));
    await sleep(node, 3_000);
    t.regex(lines.join(), /Finished jobs have filled their 256 KiB.*: 1 so far/);
  });
});

test("retention: the majority's quota deletes, and free space or a small minority does not", (t) => {
  const [small, large] = [80, 800].map((size) => spaces(size * MiB));
  const groups = { store: [{ usedBytes: 10 * MiB, voters: ["a", "b", "c"] }] };
  const bounds = (b, c = b) => {
    const survey = { groups, offers: new Map(Object.entries({ a: small, b, c })) };
    return [steadyShareOf(survey), historyOfGroup(groups.store[0], survey) / MiB];
  };
  t.deepEqual(bounds(small, large), [1, 2.5]);
  t.deepEqual(bounds({ ...large, pressure: "full" }), [0.1, 25]);
  t.deepEqual(bounds({ ...large, quotaBytes: 20 * MiB }), [0.5, 5]);
  t.deepEqual(bounds(undefined), [0, Number.POSITIVE_INFINITY]);
});

test("retention: in memory, one node's small heap shortens the history, and its small quota does not", async (t) => {
  const readOld = async (heapBytes, quotaBytes) => {
    const nodes = new Nodes("minority", founders);
    for (const id of founders) {
      const heap = { kind: "heap", bytes: id === "c" ? heapBytes : GiB };
      const measure = async () => ({ store: heap, queues: heap });
      await nodes.start(id, { ...together, measure, ...(id === "c" && { quotaBytes }) });
    }
    await nodes.up(...founders);
    await nodes.ask("c", (node) => codeOf(node.store()));
    return nodes.ask("a", async (node) => {
      const store = await node.store();
      const revision = await store.put("key", "old");
      for (let i = 0; i < 4; i++) await store.put("key", "x".repeat(100_000));
      await sleep(node, 3_000);
      return codeOf(store.get("key", { revision }));
    });
  };
  t.deepEqual([await readOld(2 * MiB), await readOld(GiB, MiB)], ["STORE_COMPACTED", "done"]);
});

test("retention: finished runs make room next to jobs, and a refusal names the jobs", async (t) => {
  const { ask } = await single("shared", { quotaBytes: MiB });
  await ask(async (node) => {
    const [tasks, store] = [await node.tasks(), await node.store()];
    const objects = await node.objects({ order: defineWorkflow({ run: async () => 1 }) });
    await tasks.add("waiting", "x".repeat(700_000));
    await sleep(node, 2_000);
    for (let i = 0; i < 24; i++) {
      await objects.get("order", `${i}`).start("x".repeat(20_000));
      await sleep(node, 300);
    }
    t.false(await objects.get("order", "0").start(""));
    await t.throwsAsync(store.put("key", "x".repeat(400_000)), { message: /key\. Jobs .* take 68\d KiB/ });
  });
});

test("retention: a refusal on a full disk names the history", async (t) => {
  const { ask, volume } = await single("history");
  await ask(async (node) => {
    const store = await node.store();
    for (let i = 0; i < 3; i++) await store.put("key", "x".repeat(MiB / 2));
    volume.freeBytes = 0;
    await sleep(node, 5_000);
    await t.throwsAsync(store.put("new", "x"), { message: /takes 1.5 MiB: store.compact/ });
  });
});

for (const shards of [1, 2])
  test(`retention: an older store with ${shards} shards gets an age bound only on request, and keeps it [slow]`, async (t) => {
    const bounds = async (node) => heldGroupsOf(await node.store()).map(({ state }) => state.ages?.keepMs);
    t.deepEqual(await (await single("new", { store: { shards } })).ask(bounds), Array(shards).fill(day));
    const { nodes, ask, restart } = await single("old", { store: { shards }, measure: undefined });
    const { revision } = await ask(async (node) => {
      const store = await node.store();
      await store.put("key", "private");
      return store.get("key").finally(() => store.delete("key"));
    });
    const readAfter = async (ms) => {
      await nodes.world.runFor(ms);
      return ask(async (node) => codeOf((await node.store()).get("key", { revision })));
    };
    await restart({ store: { shards } });
    t.deepEqual(await ask(bounds), Array(shards).fill(undefined));
    await restart({ store: { shards, historyMs: 60_000 } });
    t.is(await readAfter(55_000), "done");
    await restart({ store: { shards } });
    t.is(await readAfter(40_000), "STORE_COMPACTED");
  });

test("retention: downtimes age a revision, and a wrong clock does not", async (t) => {
  const expires = async (keepMs, starts) => {
    const state = { keyspace: { revision: 3, compacted: 1, historyBytes: 9 } };
    const propose = async ({ ages, revision }) =>
      ages ? Object.assign(state, { ages }) : Object.assign(state.keyspace, { compacted: revision });
    for (const wall of starts) {
      let now = 0;
      const age = new HistoryBound(
        { now: () => now, wall: () => wall * day + now },
        new AbortController().signal,
        keepMs,
      );
      for (; now < 3 * hour; now += hour / 2) {
        age.checkAge({ state, propose }, true);
        await new Promise(setImmediate);
      }
    }
    return state.keyspace.compacted === 3;
  };
  t.true(await expires(day, [100, 101, 102]));
  t.false(await expires(day, [100, 900, 900]));
  t.false(await expires(day, [100, 0, 100, 900, 100, 900]));
  t.false(await expires(Number.POSITIVE_INFINITY, [100, 200, 300, 400]));
});

test("retention: the variable takes a duration", (t) => {
  const read = (text) => historyVariable({ COTERIE_HISTORY_MS: text });
  t.deepEqual(["7d", "Infinity", ""].map(read), [7 * day, Number.POSITIVE_INFINITY, undefined]);
  for (const text of ["7", "0", "long"]) t.throws(() => read(text), { code: "CLUSTER_OPTION" });
});
