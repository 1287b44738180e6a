import { createHybridClock, hybridStamp } from "@coterie/clocks";
import { seededRandom } from "@coterie/host";
import test from "ava";
import * as fc from "fast-check";
import { compareEntries, rumorId, writeId } from "../../src/core/map/entry.ts";
import { MapCore, type MapCoreOptions, type MapEffect } from "../../src/core/map/map-core.ts";
import { Replica } from "../../src/core/map/replica.ts";
import type { Entry, ReplicaRecord } from "../../src/gen/replica.ts";
import { sweep } from "../support/map-nodes.ts";

const nothing = { record() {}, changed() {} };
const forLong = {
  certificateMs: 1e9,
  dormantMs: 1e9,
  keepsDormant: () => true,
  treeDepth: 2,
  entriesMax: 100,
};

const replica = (sink = nothing) =>
  new Replica(forLong, {
    clock: createHybridClock({ wall: () => 1_000 }),
    opening: 1,
    sink,
  });

/** Distinct writes: no two have the same writer and timestamp. */
const entries = fc.uniqueArray(
  fc
    .record({
      key: fc.constantFrom("x", "y", "z"),
      wallMs: fc.nat(3),
      logical: fc.nat(2),
      writer: fc.constantFrom("a#1", "a#2", "b#1"),
      deleted: fc.boolean(),
    })
    .map((e): Entry => {
      const dot = {
        opening: 2 + ["a#1", "a#2", "b#1"].indexOf(e.writer),
        count: 1 + 3 * e.wallMs + e.logical,
      };
      return { ...e, ...dot, value: new Uint8Array(0), ageMs: 0 };
    }),
  { selector: (e) => `${e.wallMs}.${e.logical}.${e.writer}`, maxLength: 12 },
);

function stateOf(...batches: (readonly Entry[])[]): string {
  const node = replica();
  for (const batch of batches) for (const entry of batch) node.merge(entry, 0);
  const state = ["x", "y", "z"]
    .map((key) => node.get(key))
    .map((e) => (e ? `${writeId(e)} ${e.deleted}` : "-"));
  return `${state.join("; ")}; ${node.tree.high(0)} ${node.tree.low(0)}`;
}

test("map: merging is commutative, associative and idempotent", async (t) => {
  await fc.assert(
    fc.property(entries, fc.array(fc.nat(11)), fc.nat(1_000), (list, again, seed) => {
      const random = seededRandom(seed);
      const shuffled = list.map((e) => [random.float(), e] as const).sort(([a], [b]) => a - b);
      const repeated = again.flatMap((i) => (list[i] ? [list[i]] : []));
      t.is(
        stateOf(
          shuffled.map(([, e]) => e),
          repeated,
        ),
        stateOf(list),
      );
    }),
  );
});

test("the state is the latest write of each key", async (t) => {
  await fc.assert(
    fc.property(entries, (list) => {
      const node = replica();
      for (const entry of list) node.merge(entry, 0);
      for (const key of ["x", "y", "z"]) {
        const of = list.filter((e) => e.key === key).sort(compareEntries);
        t.is(node.get(key), of.at(-1));
      }
    }),
  );
});

test("restoring the records gives the same state", async (t) => {
  await fc.assert(
    fc.property(entries, fc.array(fc.nat(4_000), { maxLength: 4 }), (list, sweeps) => {
      const records: ReplicaRecord[] = [];
      const options = { ...forLong, certificateMs: 1_000, dormantMs: 1_000 };
      const make = (sink = nothing) =>
        new Replica(options, {
          clock: createHybridClock({ wall: () => 1_000 }),
          opening: 1,
          sink: { ...sink, changed() {} },
        });
      const node = make({
        ...nothing,
        record: (record: ReplicaRecord) => void records.push(record),
      } as typeof nothing);
      let now = 0;
      list.forEach((entry, i) => {
        now += 100;
        node.merge(entry, now);
        now += sweeps[i] ?? 0;
        sweep(node, now);
      });
      for (const journal of [records, [...node.records(now)]]) {
        const restored = make();
        for (const record of journal) restored.restore(record, now, 0);
        t.deepEqual([...restored.values()].map(writeId).sort(), [...node.values()].map(writeId).sort());
        t.is(restored.tree.low(0), node.tree.low(0));
        t.is(restored.metrics().dormant, node.metrics().dormant);
        t.deepEqual([...restored.context.runs()].sort(), [...node.context.runs()].sort());
      }
    }),
  );
});

test("after a torn tail, the context has no write that is neither stored nor overruled", async (t) => {
  await fc.assert(
    fc.property(entries, (list) => {
      const records: ReplicaRecord[] = [];
      const node = replica({ ...nothing, record: (record) => void records.push(record) });
      for (const entry of list) node.merge(entry, 0);
      const snapshot = [...node.records(0)];
      // A repaired journal begins with a snapshot, and the delayed changes follow it.
      for (const journal of [records.concat(snapshot), snapshot.concat(records)]) {
        const restored = replica();
        for (const record of journal) {
          restored.restore(record, 0, 0);
          for (const entry of list.filter(({ opening, count }) => restored.context.has(opening, count)))
            t.true(compareEntries(restored.get(entry.key)!, entry) >= 0);
        }
      }
    }),
    { numRuns: 30 },
  );
});

test("the age of a tombstone includes the time that the node was down", (t) => {
  const node = new Replica(
    { ...forLong, certificateMs: 1_000, dormantMs: 1_000 },
    { clock: createHybridClock({ wall: () => 1 }), opening: 1, sink: nothing },
  );
  const entry = {
    key: "k",
    wallMs: 5_000,
    logical: 0,
    writer: "a#1",
    deleted: true,
    value: new Uint8Array(0),
    ageMs: 0,
    opening: 2,
    count: 1,
  };
  node.restore({ record: { $case: "stored", value: { entry, dormant: false } } }, 100, 6_500);
  sweep(node, 100);
  t.deepEqual([node.metrics().certificates, node.metrics().dormant], [0, 1]);
  sweep(node, 600);
  t.is(node.metrics().dormant, 0);
});

function core(id: string, more: Partial<MapCoreOptions> = {}): MapCore {
  return new MapCore(
    {
      id,
      writer: `${id}#1`,
      opening: id.charCodeAt(0),
      peers: ["a", "b"],
      mode: "push-pull",
      intervalMs: 1_000,
      answerTimeoutMs: 100,
      messageBytesMax: 1_000,
      certificateMs: 10_000,
      dormantMs: 10_000,
      dormantCopies: Number.POSITIVE_INFINITY,
      treeDepth: 1,
      entriesMax: 10,
      driftMaxMs: 60_000,
      rumors: { feedback: true, loss: "coin", k: 1, fanout: 1, periodMs: 50, rumorsMax: 10, rememberMax: 10 },
      ...more,
    },
    { machine: { wall: () => 1_000 }, last: hybridStamp(0), random: seededRandom(id), now: 0 },
  );
}

const types = (effects: readonly MapEffect[]) => effects.map(({ type }) => type);

test("a write is visible and sent at once, and acknowledged once it is on disk", (t) => {
  const a = core("a");
  const ticket = a.write("k", Uint8Array.of(1), 0);
  a.advance(0);
  const effects = a.drain();
  t.deepEqual(types(effects).slice(0, 2), ["changed", "persist"]);
  const persist = effects[1]!;
  t.deepEqual(persist.type === "persist" && persist.whenDurable, [{ type: "durable", ticket }]);
  t.true(effects.some((effect) => effect.type === "send" && effect.message.$case === "rumors"));
});

test("a rumor older than the present entry is reported as known and changes nothing", (t) => {
  const a = core("a");
  const b = core("b");
  b.write("k", Uint8Array.of(1), 0);
  const old = b.replica.get("k")!;
  b.write("k", Uint8Array.of(2), 0);
  a.receive("b", { $case: "rumors", value: { rumors: [b.replica.get("k")!], known: [] } }, 0);
  t.deepEqual(types(a.drain()), ["changed", "persist"]);
  a.receive("b", { $case: "rumors", value: { rumors: [old], known: [] } }, 0);
  const answer = a.drain().at(-1);
  t.deepEqual(answer?.type === "send" && answer.message.$case === "rumors" && answer.message.value.known, [
    rumorId(old),
  ]);
  t.deepEqual(a.replica.get("k")?.value, Uint8Array.of(2));
});

test("dormant tombstones are kept on dormantCopies nodes, and all nodes agree which", (t) => {
  const ids = ["a", "b", "c", "d", "e"];
  for (const copies of [0, 1, 3]) {
    const cores = ids.map((id) => core(id, { peers: ids, dormantCopies: copies }));
    for (const key of ["k1", "k2", "k3"]) {
      cores[0]!.write(key, null, 0);
      for (const other of cores) other.replica.merge(cores[0]!.replica.get(key)!, 0);
    }
    for (const each of cores) sweep(each.replica, 10_000);
    t.is(
      cores.reduce((sum, each) => sum + each.metrics().dormant!, 0),
      3 * copies,
    );
  }
});

test("each effect is returned once", (t) => {
  const a = core("a");
  a.advance(1_000);
  t.deepEqual(types(a.drain()), ["send"]);
  t.deepEqual(types(a.drain()), []);
});

test("a peer's correct clock vouches only for its own message, and a wrong clock is reported once", (t) => {
  const a = core("a", { driftMaxMs: 100 });
  const far = {
    key: "k",
    wallMs: 50_000,
    logical: 0,
    writer: "b#1",
    deleted: false,
    value: Uint8Array.of(1),
    opening: 2,
    count: 1,
  };
  const reports = (wallMs: number, give = []) => {
    const syncState = { ...replica().describe(), wallMs };
    a.receive(
      "b",
      {
        $case: "request",
        value: { syncState, push: true, compare: [], contexts: [], ask: [], want: [], give },
      },
      0,
    );
    return types(a.drain()).filter((type) => type !== "send" && type !== "persist");
  };
  t.deepEqual(
    [0, 1_101, 899, 1_201, 1_201].map((wallMs) => reports(wallMs, [far]).join()),
    ["", "", "", "clocks", ""],
  );
  t.deepEqual([reports(1_100), reports(799), reports(900)], [[], ["clocks"], []]);
  a.receive("c", { $case: "rumors", value: { rumors: [far], known: [] } }, 0);
  t.deepEqual(a.drain(), [], "a refused rumor is neither spread nor reported as known");
  t.deepEqual([reports(900, [far]), reports(900)], [["changed", "ahead"], []]);
});

test("a rumor does not bring back a key whose tombstone was garbage-collected", (t) => {
  const a = core("a");
  a.write("k", Uint8Array.of(1), 0);
  const old = a.replica.get("k")!;
  a.write("k", null, 0);
  const b = core("b");
  for (const entry of [old, a.replica.get("k")!]) b.replica.merge(entry, 0);
  sweep(b.replica, 20_000);
  b.receive("a", { $case: "rumors", value: { rumors: [old], known: [] } }, 20_000);
  t.like(b.metrics(), { forgotten_total: 1, refused_total: 1, values: 0 });
});

test("only the latest peers with wrong clocks are remembered [slow]", (t) => {
  const a = core("a", { driftMaxMs: 100 });
  const state = replica().describe();
  const isReported = (peer) => {
    const syncState = { ...state, wallMs: 9_000 };
    a.receive(
      peer,
      {
        $case: "request",
        value: { syncState, push: true, compare: [], contexts: [], ask: [], want: [], give: [] },
      },
      0,
    );
    return types(a.drain()).includes("clocks");
  };
  for (let i = 0; i <= 20_000; i++) isReported(`p${i}`);
  t.deepEqual([isReported("p1"), isReported("p0")], [false, true]);
});
