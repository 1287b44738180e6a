// Pages and histories that come from several shards, or from another node, in answers that are limited in size.
import { deepEqual } from "node:assert/strict";
import { OutsideLog } from "@coterie/log-engine/test/outside-log";
import { World } from "@coterie/simulation";
import { sleep } from "@coterie/simulation/test/waiting";
import test from "ava";
import { allKeys } from "../../src/core/key-range.ts";
import { historyOf } from "../../src/core/shards/shard-summary.ts";
import { createStore } from "../../src/index.ts";
import { openLinks, RemoteShard } from "../../src/node/replicas/remote-shard.ts";
import { SharedHistory } from "../../src/node/replicas/shared-history.ts";
import { RangeHistory } from "../../src/node/shards/range-history.ts";
import { ShardMap } from "../../src/node/shards/shard-map.ts";

const upTo = (count, first = 0) => Array.from({ length: count }, (_, i) => first + i);

/** n1 is the only member. With a folder, a node without a vote keeps no copy, and opens no file. */
async function opened(more = {}) {
  const logs = { store: new OutsideLog(), "store-1": new OutsideLog() };
  const start = async (host) => {
    const log = (_, options) => logs[options.group].on(host)(host, options);
    const role = host.id === "n1" ? {} : { votes: false, folder: "unused" };
    return { host, store: await createStore(host, { log, voters: ["n1"], groups: 2, ...role, ...more }) };
  };
  const world = new World({ seed: "remote", nodes: 2, start });
  for (const log of Object.values(logs)) log.world = world;
  await world.call("n2", ({ store }) => store.get("a"));
  return world;
}

test("remote: a page that is too long for one answer is continued at the same revision", async (t) => {
  const world = await opened();
  const keys = upTo(6).map(String);
  await world.call("n1", ({ store }) => Promise.all(keys.map((key) => store.put(key, key.repeat(900_000)))));
  const [first, rest] = await world.call("n2", async ({ store }) => {
    const page = await store.range({ from: "0" });
    await store.delete("5");
    return [page, await store.range(page.rest, { revision: page.revision })];
  });
  t.deepEqual(
    [first, rest].map(({ entries }) => entries.map(({ value }) => value.at(-1))),
    [keys.slice(0, 4), keys.slice(4)],
  );
  t.is(rest.rest, null);
});

test("remote: watches get more changes than fit into an answer, and the last one without a later write", async (t) => {
  const world = await opened();
  const wanted = [];
  const put = async (store, i) => {
    const revision = await store.put(i % 50 === 7 ? "other" : "key", `${i}`);
    if (i % 50 !== 7) wanted.push([revision, `${i}`, wanted.at(-1)?.[1]]);
  };
  await world.call("n1", ({ store }) => Promise.all(upTo(520).map((i) => put(store, i))));
  const watched = world.ids.map((id) => {
    const got = [];
    world.on(id, async ({ store }) => {
      for await (const { revision, entry, previous } of store.watch("key", { from: wanted[0][0] }))
        got.push([revision, entry.value, previous?.value]);
    });
    return got;
  });
  for (const pauseMs of [0, 0.5, 1, 2, 4]) {
    await world.call("n1", async ({ host, store }) => {
      for (const i of upTo(3)) await put(store, i).then(() => sleep(host, pauseMs));
    });
    await world.runFor(1_000);
    deepEqual(watched, [wanted, wanted]);
  }
  t.true(wanted.length > 500);
});

test("remote: a history asks once at a time, and again after a failure or a change during its question", async (t) => {
  const questions = [];
  let wakes = 0;
  const ask = (_, after) => new Promise((resolve, reject) => questions.push({ after, resolve, reject }));
  const shard = { revision: 5, history: ask };
  const map = { pause: async () => {}, feed: { onChange: () => wakes++ } };
  const history = new RangeHistory(map, shard, allKeys, 1);
  const answer = async (after, reply) => {
    for (const _ of upTo(2)) t.is(history.next(after).done, undefined);
    const [question, ...more] = questions.splice(0);
    t.deepEqual([question.after, more], [after, []]);
    shard.revision++;
    const before = wakes;
    if (reply) question.resolve(reply);
    else question.reject(new Error("The member is down."));
    await new Promise(setImmediate);
    t.is(wakes, before + 1);
  };
  await answer(1, undefined);
  await answer(1, { done: [{ revision: 2 }, { revision: 4 }], upTo: 4 });
  t.deepEqual(
    [history.next(1).done, history.next(2).done, questions],
    [{ revision: 2 }, { revision: 4 }, []],
  );
  await answer(4, { done: [], upTo: 7 });
  await answer(7, { done: [], upTo: 9 });
  t.deepEqual([history.next(7), questions], [{ done: undefined, upTo: 9 }, []]);
  shard.revision++;
  await answer(9, { done: [], upTo: 9, compacted: 11 });
  t.throws(() => history.next(9), { name: "CompactedError" });
});

test("remote: a query that stops within a long history says how far it has looked", (t) => {
  const changesAfter = (after) =>
    after < 10_005 ? { revision: after + 1, changes: [{ key: after >= 10_000 ? "a" : "b" }] } : undefined;
  const keyspace = { readableAfter() {}, revision: 10_009, changesAfter };
  const read = (after, limit) => {
    const { done, upTo } = historyOf(keyspace, { from: "a", to: "b" }, after, limit);
    return [done.map(({ revision }) => revision), upTo];
  };
  t.deepEqual(read(1, 9), [[10_001], 10_001]);
  t.deepEqual(read(10_001, 2), [[10_002, 10_003], 10_003]);
  t.deepEqual(read(10_003, 9), [[10_004, 10_005], 10_009]);
});

test("remote: pages of any size end anywhere in keys that have migrated in several pieces", async (t) => {
  const world = await opened({ commandBytesMax: 1_000 });
  const keys = upTo(9).map(String);
  const values = keys.map((key, i) => key.repeat([10, 200, 200, 200][i % 4]));
  await world.call("n1", async ({ host, store }) => {
    for (const [i, key] of keys.entries()) await store.put(key, values[i]);
    for (const range of [
      { from: "1", to: "6" },
      { from: "8", to: "9" },
    ]) {
      await store.base.migrate(0, range, 1);
      await sleep(host, 100);
    }
    t.is(store.metrics().store_keys_1, 6);
  });
  for (const id of world.ids)
    await world.call(id, async ({ store }) => {
      for (const limit of [1, 2, 5, 6, 8, 9]) {
        const pages = [await store.range({ from: "0" }, { limit })];
        while (pages.at(-1).rest !== null) pages.push(await store.range(pages.at(-1).rest, { limit }));
        deepEqual(
          pages.map(({ entries }) => entries.map(({ value }) => value)),
          upTo(Math.ceil(9 / limit)).map((i) => values.slice(i * limit, (i + 1) * limit)),
        );
      }
    });
});

test("remote: a shard is advanced to the highest revision that was wanted meanwhile, also after a failure", async (t) => {
  const proposed = [];
  const shard = {
    revision: 1,
    async propose({ revision }, { endsAtSilence }) {
      shard.endsAtSilence = endsAtSilence;
      if (proposed.push(revision) === 2) throw new Error("The shard has no leader.");
      await null;
      shard.revision = revision;
    },
  };
  const map = new ShardMap([shard], { next: async () => {} }, { now: () => 0 });
  for (const revisions of [[3, 7, 5], [7], [8]]) {
    for (const revision of revisions) map.advance([shard], revision);
    await new Promise(setImmediate);
  }
  t.deepEqual(proposed, [3, 7, 7, 8]);
  t.true(shard.endsAtSilence, "watches must not wait for a silent member");
});

test("remote: watches share their questions, and one that is compacted or far behind holds up no other", async (t) => {
  const asked = [];
  const history = new SharedHistory(async ({ from, to }, after) => {
    asked.push([from, to, after]);
    if (after < 2) return { done: [], upTo: after, compacted: 2 };
    return { done: [{ revision: after + 2, changes: [{ key: "a" }, { key: "c" }] }], upTo: after + 2 };
  });
  const readers = Object.entries({ d: 1, a: 2, b: 2, c: 3, e: 4, f: 10_000 });
  const results = await Promise.all(
    readers.map(([key, after]) => history.read({ from: key, to: `${key}!` }, after)),
  );
  t.deepEqual(
    results.map(({ done, upTo, compacted }) =>
      [done.flatMap(({ changes }) => changes.map(({ key }) => key)).join(), upTo, compacted].join(),
    ),
    [",1,2", "a,4,", ",4,", "c,4,", ",6,", ",10002,"],
  );
  t.deepEqual(asked.map(String), ["a,e!,1", "f,f!,10000", "a,e!,2", "e,e!,4"]);
});

test("remote: a read waits for its whole time limit while the asked node has no replica", async (t) => {
  const start = (host) => ({ host, links: openLinks(host, "store") });
  const world = new World({ seed: "no replica", nodes: 2, start });
  const read = async ({ host, links }) => {
    const parts = { timeoutMs: 9_000, links, onChange() {}, learnsMembers: false };
    const began = host.clock.now();
    const shard = new RemoteShard(host, "store", ["n1"], parts);
    const error = await shard.read({ revision: 0, if: [], do: [], else: [] }).catch((thrown) => thrown);
    return [error.code, Math.round((host.clock.now() - began) / 1_000)];
  };
  t.deepEqual(await world.call("n2", read, 20_000), ["LOG_TIMEOUT", 9]);
});
