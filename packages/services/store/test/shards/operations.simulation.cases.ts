// Operations that change several shards, with a fault at each step. Each shard has its own journal, so their steps are independent.
import { deepEqual, equal, ok, rejects } from "node:assert/strict";
import { createRaft } from "@coterie/raft";
import { faultAtEveryStep, World } from "@coterie/simulation";
import { allTrials, isShort } from "@coterie/test-support";
import test from "ava";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { CompactedError } from "../../src/index.ts";
import { openStore } from "../../src/node/open.ts";

/** So small that a few keys are spread, and that a migration has several pieces. */
const limits = { ...stateLimits, givenKeysMax: 10, givenBytesMax: 4_000 };
const options = {
  group: "store",
  groups: 3,
  voters: ["n1"],
  commandBytesMax: 4_096,
  journalSegmentBytes: 65_536,
  heartbeatIntervalMs: 400,
};
const keys = Array.from({ length: 24 }, (_, i) => `key/${String(i).padStart(2, "0")}`);
const padded = (text) => text.padEnd(400);

/** A store on one node, whose keys are all in the first shard. `values` has the acknowledged values. */
async function filled() {
  const start = async (host) => {
    const opening = openStore(host, createRaft, options, (group) => new Machine(limits, group));
    return { host, store: await opening };
  };
  const world = new World({ seed: 1, nodes: 1, start });
  const ask = (act) => world.call("n1", ({ store }) => act(store));
  const values = new Map(keys.map((key) => [key, key]));
  const revisions = await ask((store) => Promise.all(keys.map((key) => store.put(key, padded(key)))));
  return { world, at: "n1", ask, values, revision: Math.max(...revisions) };
}

const sleep = ({ clock }, ms) => new Promise((resolve) => clock.wake(clock.now() + ms, resolve));
const keysByShard = (store) => ["", "_1", "_2"].map((shard) => store.metrics()[`store_keys${shard}`]);
const sum = (counts) => counts.reduce((a, b) => a + b);

async function untilSpread({ host, store }) {
  while (Math.min(...keysByShard(store)) < 4) await sleep(host, 50);
}

async function spread() {
  const scene = await filled();
  await scene.world.call("n1", untilSpread);
  await scene.world.runFor(200);
  return scene;
}

/** Throws unless each key has its value and is in one shard, and later changes get new revisions. */
async function demandValues({ world, ask, values, revision }) {
  const { entries } = await ask((store) => store.range({ prefix: "key/" }));
  deepEqual(new Map(entries.map(({ key, value }) => [key, value.trim()])), values);
  let last = Math.max(revision, ...entries.map((entry) => entry.revision));
  for (const key of [keys[0], keys[12], keys[23]].filter((one) => values.has(one))) {
    const next = await ask((store) => store.put(key, padded("later")));
    ok(next > last, `revision ${next} follows ${last}`);
    last = next;
  }
  await world.runFor(1_500);
  equal(sum(await ask(keysByShard)), values.size, "a migration has left keys behind");
}

const common = {
  atOnce: (_value, _scene, trial) => trial.cutPower(),
  faults: ["power", "slow"],
  only: ({ text }) => text.startsWith("sync"),
  slowMs: 2_000,
  repeats: 3,
};

test.serial("keys that migrate to other shards keep their values and their history", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...common,
    prepare: filled,
    async call(node, scene) {
      await untilSpread(node);
      await scene.writing;
    },
    meanwhile(scene) {
      const { store } = scene.world.node("n1");
      const change = async (key, i) => {
        await (i % 2 ? store.delete(key) : store.put(key, padded("changed")));
        i % 2 ? scene.values.delete(key) : scene.values.set(key, "changed");
      };
      scene.writing = Promise.all(keys.filter((_, i) => i % 3 === 1).map(change));
    },
    async check(_, scene) {
      const { entries } = await scene.ask((store) =>
        store.range({ prefix: "key/" }, { revision: scene.revision }),
      );
      deepEqual(
        entries.map(({ value }) => value.trim()),
        keys,
      );
      await demandValues(scene);
    },
  });
  t.true(isShort || counts.unknown > 5);
});

test.serial("a transaction over all shards takes effect once, and completely", async (t) => {
  const changed = [keys[0], keys[12], keys[23]];
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...common,
    prepare: spread,
    call: ({ store }) =>
      store.txn({
        if: [[keys[0], "value", "=", padded(keys[0])]],
        do: changed.map((put) => ({ put, value: padded("new") })),
      }),
    async check(_, scene, { outcomes }) {
      ok(outcomes.filter(({ value }) => value?.succeeded).length <= 1);
      for (const key of changed) scene.values.set(key, "new");
      const entries = await scene.ask((store) => Promise.all(changed.map((key) => store.get(key))));
      equal(new Set(entries.map(({ revision }) => revision)).size, 1);
      await demandValues(scene);
    },
    faults: ["power", "slow", "twice"],
  });
  t.true(isShort || counts.unknown > 3);
});

test.serial("a compaction discards the earlier history of all shards, and nothing else", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...common,
    async prepare() {
      const scene = await spread();
      for (const key of [keys[0], keys[12], keys[23]]) {
        scene.revision = await scene.ask((store) => store.put(key, padded("new")));
        scene.values.set(key, "new");
      }
      return scene;
    },
    // A repeated call finds its revision compacted.
    call: ({ store }, { revision }) =>
      store.compact(revision).catch((error) => ok(error instanceof CompactedError, error)),
    async check(_, scene) {
      const { ask, revision, values } = scene;
      await ask(async (store) => {
        for (const key of keys) {
          await rejects(store.get(key, { revision: revision - 1 }), CompactedError, key);
          equal((await store.get(key, { revision })).value.trim(), values.get(key));
        }
      });
      await demandValues(scene);
    },
    faults: ["power", "slow", "twice"],
  });
  t.true(isShort || counts.unknown > 2);
});

test.serial("the end of a lease deletes its keys in all shards", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...common,
    async prepare() {
      const scene = await spread();
      const lease = await scene.ask((store) => store.lease({ ttlMs: 3_000 }));
      for (const key of [keys[1], keys[13], keys[22]]) {
        await scene.ask((store) => store.put(key, padded("leased"), { lease }));
        scene.values.delete(key);
      }
      return { ...scene, lease };
    },
    // After a crash, no process renews the lease, and it runs out.
    call: ({ host }, { lease }, { outcomes }) =>
      outcomes.length === 0 ? lease[Symbol.asyncDispose]() : sleep(host, 6_000),
    check: (_, scene) => demandValues(scene),
  });
  t.true(counts.unknown > 0);
});

test.serial("once a node has given its replicas to another one, it can be switched off", async (t) => {
  const counts = await faultAtEveryStep({
    trialsMax: allTrials,
    ...common,
    async prepare() {
      const scene = { at: "n1", members: [{ id: "n1" }], isOff: false };
      const placed = {
        ...options,
        groups: 2,
        replicas: 1,
        members: () => scene.members,
      };
      const start = async (host) =>
        host.id === "n1" && scene.isOff
          ? {}
          : { host, store: await openStore(host, createRaft, placed, (group) => new Machine(limits, group)) };
      const world = new World({ seed: 1, nodes: 2, start });
      await world.call("n1", ({ store }) => Promise.all(keys.map((key) => store.put(key, padded(key)))));
      await world.until(() => keysByShard(world.node("n1").store)[1] > 8, 10_000);
      scene.members = [{ id: "n2" }];
      return Object.assign(scene, { world });
    },
    async call({ host, store }) {
      while (store.metrics().store_groups_held > 0) await sleep(host, 20);
    },
    atOnce(_, scene, trial) {
      scene.isOff = true;
      trial.cutPower();
    },
    async check(_, { world }) {
      const { entries } = await world.call("n2", ({ store }) => store.range({ prefix: "key/" }));
      deepEqual(
        entries.map(({ value }) => value.trim()),
        keys,
      );
    },
    faults: ["power"],
    repeats: 3,
  });
  t.true(counts.unknown > 0);
});
