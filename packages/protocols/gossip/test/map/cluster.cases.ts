import assert from "node:assert/strict";
import { hybridStamp } from "@coterie/clocks";
import { seededRandom } from "@coterie/host";
import { depth, isShort } from "@coterie/test-support";
import { origins, Situations, swarm } from "@coterie/test-support/situations";
import test from "ava";
import * as fc from "fast-check";
import { Cores } from "../../simulation/cores.ts";
import { compareEntries, entryBytes, writeId } from "../../src/core/map/entry.ts";
import { MapCore } from "../../src/core/map/map-core.ts";
import { latestOf } from "../../src/core/map/replica.ts";
import { sweep } from "../support/map-nodes.ts";

const keys = Array.from({ length: 12 }, (_, i) => `k${i}`);
const ids = ["a", "b", "c", "d"];
const startedAt = 1_000_000;

/** Replicated maps in virtual time, each with the records on its disk. */
class Maps {
  loss = 0;
  cut = new Set();
  disks = new Map(ids.map((id) => [id, []]));
  /** Each node's map as a listener knows it from the events. */
  mirrors = new Map();
  #epochs = new Map();

  constructor(seed, options = {}, { origin = 0, delayMs, skewMs = 0, sent } = {}) {
    this.options = options;
    this.skewMs = skewMs;
    this.cores = new Cores({
      seed,
      delayMs,
      sent,
      loses: (from, to, random) => this.cut.has(from) || this.cut.has(to) || random.float() < this.loss,
      perform: (id, effect) => {
        if (effect.type === "persist") this.disks.get(id).push(...effect.records);
        if (effect.type !== "changed") return;
        const { key, deleted, value } = effect.entry;
        if (deleted) assert.ok(this.mirrors.get(id).delete(key), "an event for a key that was not there");
        else this.mirrors.get(id).set(key, value[0]);
      },
    });
    this.cores.now = origin;
    for (const id of ids) this.start(id);
  }

  core(id) {
    return this.cores.core(id);
  }

  /** Starts a node with the records on its disk, which may have been compacted. */
  start(id, isCompacted = false) {
    const epoch = (this.#epochs.get(id) ?? 0) + 1;
    this.#epochs.set(id, epoch);
    if (isCompacted) this.disks.set(id, [...this.core(id).replica.records(this.cores.now)]);
    if (this.cores.isUp(id)) this.cores.stop(id);
    const found = this.disks.get(id);
    const wall = () => Math.floor(startedAt + this.cores.now + ids.indexOf(id) * this.skewMs);
    const last = latestOf(found);
    this.cores.start(id, (now) => {
      const core = new MapCore(
        {
          id,
          writer: `${id}#${epoch}`,
          opening: 1_000 * epoch + ids.indexOf(id),
          peers: ids,
          mode: "push-pull",
          intervalMs: 500,
          answerTimeoutMs: 100,
          messageBytesMax: 300,
          certificateMs: 5_000,
          dormantMs: 10_000,
          dormantCopies: 2,
          treeDepth: 1,
          entriesMax: 1_000,
          driftMaxMs: 60_000,
          rumors: {
            feedback: true,
            loss: "coin",
            k: 1,
            fanout: 1,
            periodMs: 50,
            rumorsMax: 5,
            rememberMax: 10,
          },
          ...this.options,
        },
        {
          machine: { wall },
          last: hybridStamp(last.wallMs, last.logical),
          random: seededRandom(`${id} ${epoch}`),
          now,
        },
      );
      for (const record of found) core.replica.restore(record, now, wall());
      this.mirrors.set(id, new Map([...core.replica.values()].map(({ key, value }) => [key, value[0]])));
      return core;
    });
  }

  /** Writes a value, or deletes the key if it is `null`. Returns the entry. */
  write(id, key, value, length = 1) {
    const core = this.core(id);
    core.write(key, value === null ? null : new Uint8Array(length).fill(value), this.cores.now);
    this.cores.touch(id);
    return core.replica.get(key);
  }

  run(forMs) {
    this.cores.run(this.cores.now + forMs);
  }

  shown(id) {
    const entries = [...this.core(id).replica.values()].map(({ key, value }) => [key, value[0]]);
    return Object.fromEntries(entries.sort());
  }
}

/** A replica's entries and context. Ages differ by the delay of messages. */
function describe(replica) {
  const entries = [...replica.records(0)].filter(({ record }) => record.$case === "stored");
  return [...entries, ...replica.context.runs()]
    .map((part) => JSON.stringify(part, (name, value) => (name === "ageMs" ? undefined : value)))
    .sort();
}

const step = (name, fields) => fc.record({ name: fc.constant(name), id: fc.constantFrom(...ids), ...fields });
const fewKeys = keys.slice(0, 7);
const key = fc.constantFrom(...fewKeys);
const steps = swarm(
  [
    step("set", { key, length: fc.constantFrom(1, 1, 100, 400) }),
    step("set", { key: fc.constantFrom("k0", "k1"), length: fc.constant(1) }),
    step("delete", { key }),
    step("miss", { key, ms: fc.nat(4_000) }),
    step("run", { ms: fc.constantFrom(1, 10, 300, 1_200) }),
    step("run", { ms: fc.nat(600) }),
    step("cut"),
    step("lose", { loss: fc.constantFrom(0, 0, 0.3, 1) }),
    step("restart", { isCompacted: fc.boolean() }),
  ],
  50,
);
const lifetimes = fc.constantFrom(
  ...["push-pull", "push", "pull"].map((mode) => ({ mode, certificateMs: 1e7, dormantMs: 1e7 })),
  { mode: "push-pull", certificateMs: 400, dormantMs: 0 },
  { mode: "push-pull", certificateMs: 400, dormantMs: 3_000 },
  { mode: "push-pull", certificateMs: 1_000, dormantMs: 1_000 },
);
const limits = fc.record({
  messageBytesMax: fc.constantFrom(100, 300, 10_000),
  treeDepth: fc.constantFrom(1, 2),
  dormantCopies: fc.constantFrom(0, 2, Number.POSITIVE_INFINITY),
  entriesMax: fc.constantFrom(fewKeys.length, 1_000),
});
const network = fc.record({
  origin: origins,
  delayMs: fc.constantFrom({ min: 0.2, mean: 0.3 }, { min: 1, mean: 12 }),
  skewMs: fc.constantFrom(0, 700),
});

test("all nodes end with the latest write of each key, whatever was lost, restarted or deleted", async (t) => {
  const counters = ["gone_total", "woken_total", "refused_total", "forgotten_total"];
  const situations = new Situations(...counters, "full", "one entry fills a message", "restored tombstones");
  const property = fc.property(
    steps,
    lifetimes,
    limits,
    network,
    fc.nat(),
    (plan, times, sizes, links, seed) => {
      const sent = (_from, _to, { value }) => {
        const entries = value.give ?? value.rumors ?? [];
        const isLong = entries.reduce((sum, entry) => sum + entryBytes(entry), 0) > sizes.messageBytesMax;
        situations.reach("one entry fills a message", isLong);
        assert.ok(!isLong || entries.length === 1, "a message is too long");
      };
      const maps = new Maps(seed, { ...times, ...sizes, intervalMs: 200 }, { ...links, sent });
      const writes = [];
      /** The writes that a deletion's node had seen. */
      const deleted = new Set();
      const write = (id, key, value, length) => {
        const { replica } = maps.core(id);
        const before = replica.get(key);
        const hasSeen = (one) => one.key === key && replica.context.has(one.opening, one.count);
        if (value === null) for (const one of writes.filter(hasSeen)) deleted.add(writeId(one));
        writes.push(maps.write(id, key, value, length));
        assert.ok(before === undefined || compareEntries(writes.at(-1), before) > 0);
      };
      const check = () => {
        for (const id of ids) {
          const { replica } = maps.core(id);
          const metrics = replica.metrics();
          for (const name of counters) situations.reach(name, metrics[name] > 0);
          situations.reach("full", replica.full);
          assert.deepEqual(Object.fromEntries(maps.mirrors.get(id)), maps.shown(id));
          assert.equal(replica.live, maps.mirrors.get(id).size);
        }
      };
      const actions = {
        set: ({ id, key, length }) => write(id, key, writes.length, length),
        delete: ({ id, key }) => write(id, key, null),
        run: ({ ms }) => maps.run(ms),
        /** A node is away while another deletes one of its keys. */
        miss({ id, key, ms }) {
          write(id, key, writes.length, 1);
          maps.run(60);
          maps.cut.add(id);
          write(id === "a" ? "b" : "a", key, null);
          maps.run(Math.min(ms, times.certificateMs > 1e6 ? 100 : ms));
          maps.cut.delete(id);
        },
        cut: ({ id }) => maps.cut.delete(id) || maps.cut.add(id),
        lose: ({ loss }) => Object.assign(maps, { loss }),
        restart({ id, isCompacted }) {
          const { replica } = maps.core(id);
          maps.start(id, isCompacted);
          const restored = maps.core(id).replica;
          assert.deepEqual(describe(restored), describe(replica));
          assert.deepEqual([restored.stored, restored.tree.low(0)], [replica.stored, replica.tree.low(0)]);
          situations.reach("restored tombstones", restored.metrics().dormant > 0);
        },
      };
      for (const next of plan) {
        actions[next.name](next);
        check();
      }
      maps.loss = 0;
      maps.cut.clear();
      const isSettled = () =>
        ids.every((id) => {
          const { certificates, dormant, rumors_hot } = maps.core(id).metrics();
          const isEqual = maps.core(id).replica.tree.low(0) === maps.core("a").replica.tree.low(0);
          return isEqual && rumors_hot === 0 && (times.certificateMs > 1e6 || certificates + dormant === 0);
        });
      for (let waited = 0; !isSettled(); waited++) {
        assert.ok(waited < 60, "the nodes do not agree, or do not come to rest");
        maps.run(500);
      }
      check();
      writes.sort(compareEntries);
      for (const id of ids)
        for (const key of keys) {
          const found = maps.core(id).replica.get(key);
          const later = writes.filter((one) => one.key === key && (!found || compareEntries(one, found) > 0));
          if (found === undefined) assert.ok(later.at(-1)?.deleted !== false, `${key} is lost`);
          else if (later.length > 0) {
            // A write that the deletion's node never saw can outlast the tombstone.
            assert.ok(times.certificateMs < 1e6 && later.at(-1).deleted, `${key} has lost a later write`);
            assert.ok(!deleted.has(writeId(found)), `${key} has returned`);
          }
        }
    },
  );
  await fc.assert(property, { numRuns: depth(80) });
  t.deepEqual(isShort ? [] : situations.missed, []);
});

test("deleted keys stay deleted when a node returns, however long it was away", (t) => {
  for (const awayMs of [1_000, 8_000, 40_000])
    for (const isRestarted of [false, true]) {
      const maps = new Maps(1);
      for (const key of keys) maps.write("a", key, 1);
      maps.run(5_000);
      maps.cut.add("d");
      for (const key of keys.slice(0, 6)) maps.write("b", key, null);
      maps.run(awayMs);
      maps.write("d", "new", 2);
      if (isRestarted) for (const id of ids) maps.start(id, id === "d");
      maps.cut.clear();
      maps.run(10_000);
      const expected = Object.fromEntries([...keys.slice(6).map((key) => [key, 1]), ["new", 2]].sort());
      for (const id of ids) t.deepEqual(maps.shown(id), expected, `${awayMs} ms, ${isRestarted}, ${id}`);
    }
});

test("a restarted node has the same state in every field as before, and stays equal", (t) => {
  const maps = new Maps(1, { dormantCopies: Number.POSITIVE_INFINITY });
  for (const key of keys) maps.write("a", key, 1);
  for (const key of keys.slice(0, 4)) maps.write("b", key, null);
  maps.run(30_000);
  for (const key of keys.slice(4, 8)) maps.write("c", key, null);
  maps.run(7_000);
  maps.write("c", keys[9], null);
  maps.run(1_000);
  const { replica } = maps.core("a");
  t.true(
    replica.metrics().forgotten_total > 0 &&
      replica.metrics().dormant > 0 &&
      replica.metrics().certificates > 0,
  );
  for (const isCompacted of [false, true]) {
    maps.start("a", isCompacted);
    const restored = maps.core("a").replica;
    t.deepEqual(describe(restored), describe(replica));
    t.deepEqual([restored.live, restored.stored], [replica.live, replica.stored]);
  }
  // Both age alike.
  const restored = maps.core("a").replica;
  for (const laterMs of [2_000, 6_000, 20_000]) {
    const now = maps.cores.now + laterMs;
    for (const one of [restored, replica]) sweep(one, now);
    const { certificates, dormant } = replica.metrics();
    t.like(restored.metrics(), { certificates, dormant }, `${laterMs} ms later`);
  }
});

test("more entries than fit into a message reach a node without any, in both directions", (t) => {
  for (const mode of ["push-pull", "push", "pull"]) {
    const maps = new Maps(1, { mode });
    maps.cut.add("d");
    for (let i = 0; i < 200; i++) maps.write("a", `key ${i}`, 1);
    maps.write("d", "own", 2);
    maps.run(5_000);
    maps.cut.clear();
    // A few syncs are enough, because each transfers all that is missing.
    maps.run(3_000);
    for (const id of ids) t.is(maps.core(id).replica.live, 201, `${mode}, ${id}`);
  }
});
