import { hybridStamp } from "@coterie/clocks";
import { seededRandom } from "@coterie/host";
import test from "ava";
import { Cores } from "../../simulation/cores.ts";
import { compareEntries } from "../../src/core/map/entry.ts";
import { MapCore } from "../../src/core/map/map-core.ts";

const keys = Array.from({ length: 12 }, (_, i) => `k${i}`);
const ids = ["a", "b", "c", "d"];
const startedAt = 1_000_000;

/** Replicated maps in virtual time, each with the records on its disk. */
class Maps {
  loss = 0;
  cut = new Set();
  disks = new Map(ids.map((id) => [id, []]));
  #epochs = new Map();

  constructor(seed, options = {}) {
    this.options = options;
    this.cores = new Cores({
      seed,
      loses: (from, to, random) => this.cut.has(from) || this.cut.has(to) || random.float() < this.loss,
      perform: (id, effect) => {
        if (effect.type === "persist") this.disks.get(id).push(...effect.records);
      },
    });
    for (const id of ids) this.start(id);
  }

  core(id) {
    return this.cores.core(id);
  }

  wall = () => startedAt + this.cores.now;

  /** Starts a node with the records on its disk, which may have been compacted. */
  start(id, isCompacted = false) {
    const epoch = (this.#epochs.get(id) ?? 0) + 1;
    this.#epochs.set(id, epoch);
    if (isCompacted) this.disks.set(id, [...this.core(id).replica.records(this.cores.now)]);
    const found = this.disks.get(id);
    this.cores.start(id, (now) => {
      const core = new MapCore(
        {
          id,
          writer: `${id}#${epoch}`,
          epoch,
          store: `store ${id}`,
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
          heardMax: 10,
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
          machine: { wall: this.wall },
          last: hybridStamp(this.wall()),
          random: seededRandom(`${id} ${epoch}`),
          now,
        },
      );
      for (const record of found) core.replica.restore(record, now, this.wall());
      if (found.length === 0) core.begin();
      return core;
    });
  }

  /** Writes a value, or deletes the key if it is `null`. Returns the entry. */
  write(id, key, value) {
    const core = this.core(id);
    core.write(key, value === null ? null : Uint8Array.of(value), this.cores.now);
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

test("all nodes end with the latest write of each key, whatever was lost, restarted or deleted", (t) => {
  for (let seed = 1; seed <= 3; seed++) {
    const maps = new Maps(seed);
    const random = seededRandom(seed);
    const pick = (list) => list[random.between(0, list.length - 1)];
    const latest = new Map();
    for (let step = 0; step < 40; step++) {
      const entry = maps.write(pick(ids), pick(keys), random.float() < 0.4 ? null : step);
      const before = latest.get(entry.key);
      if (before === undefined || compareEntries(entry, before) > 0) latest.set(entry.key, entry);
      maps.loss = pick([0, 0, 0.3, 1]);
      if (step % 8 === 0) {
        const id = pick(ids);
        maps.cores.stop(id);
        maps.start(id, step % 16 === 0);
      }
      maps.run(pick([0, 10, 300]));
    }
    maps.loss = 0;
    maps.run(4_000);
    const live = [...latest.values()].filter(({ deleted }) => !deleted);
    const expected = Object.fromEntries(live.map(({ key, value }) => [key, value[0]]).sort());
    for (const id of ids) t.deepEqual(maps.shown(id), expected, `seed ${seed}, ${id}`);
    maps.run(60_000);
    for (const id of ids) {
      t.deepEqual(maps.shown(id), expected, `seed ${seed}, ${id}, after the tombstones are gone`);
      const { certificates, dormant, rumors_hot } = maps.core(id).metrics();
      t.deepEqual([certificates, dormant, rumors_hot], [0, 0, 0]);
    }
  }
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
  // The ages differ by the delay of messages.
  const describe = ({ record }) =>
    JSON.stringify(record, (name, value) => (name === "ageMs" ? undefined : value));
  const state = (replica) => [...replica.records(maps.cores.now)].map(describe).sort();
  const { replica } = maps.core("a");
  t.true(
    replica.syncState.forgotten > 0 && replica.metrics().dormant > 0 && replica.metrics().certificates > 0,
  );
  for (const isCompacted of [false, true]) {
    maps.start("a", isCompacted);
    const restored = maps.core("a").replica;
    t.deepEqual(state(restored), state(replica));
    t.deepEqual([restored.live, restored.stored], [replica.live, replica.stored]);
  }
  // Both age alike.
  const restored = maps.core("a").replica;
  for (const laterMs of [2_000, 6_000, 20_000]) {
    const now = maps.cores.now + laterMs;
    for (const one of [restored, replica]) one.sweep(now);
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
