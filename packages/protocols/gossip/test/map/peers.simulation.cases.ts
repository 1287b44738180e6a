// A map whose peers send unusual entries, or have other options.
import { jsonCodec, World } from "@coterie/simulation";
import test from "ava";
import { MapMessage } from "../../src/gen/map.ts";
import { Entry, SyncAnswer, SyncRequest, type SyncState } from "../../src/gen/replica.ts";
import { createReplicatedMap } from "../../src/index.ts";

const huge = Number.MAX_SAFE_INTEGER;
const blank = <T>(type: { decode(bytes: Uint8Array): T }): T => type.decode(new Uint8Array(0));

const oddities: Record<string, { entry?: Partial<Entry>; state?: Partial<SyncState> }> = {
  "a latest timestamp out of range": { state: { latestWallMs: huge } },
  "a latest timestamp's counter out of range": { state: { latestLogical: 2 ** 16 } },
  "an opening that is no number": {
    state: { opening: Number.NaN },
    entry: { opening: Number.NaN, count: 1 },
  },
  "the highest counts": {
    state: { opening: huge, count: huge, wallMs: huge },
    entry: { opening: 7, count: huge },
  },
  "a long list of stores": { entry: { stores: "s".repeat(100_000) } },
  "the highest age": { entry: { deleted: true, ageMs: huge } },
  "the highest counter": { entry: { logical: 0xffff } },
  "the highest timestamp": { entry: { wallMs: 2 ** 48 - 1, logical: 0xffff } },
  "the largest entry": {
    entry: {
      key: "€".repeat(256),
      writer: "€".repeat(96),
      value: new Uint8Array(65_536),
      stores: "€".repeat(48),
    },
  },
  "a value beyond the limit": { entry: { value: new Uint8Array(200_000) } },
};

for (const [name, odd] of Object.entries(oddities))
  test(`a map runs and restarts after a peer has sent ${name}`, async (t) => {
    const world = new World({
      seed: 1,
      nodes: 3,
      start: async (host, peers) => {
        if (host.id !== "n3")
          return createReplicatedMap(host, { peers, codec: jsonCodec(), treeDepth: 1, certificateMs: 2_000 });
        const channel = host.transport.open("gossip:map", MapMessage, { droppable: true, lane: "bulk" });
        channel.receive((from, { kind }) => {
          if (kind?.$case !== "request") return;
          const wallMs = Math.floor(host.clock.wall());
          const entries = [
            { ...blank(Entry), key: "odd", writer: "n3#1", wallMs: wallMs + 500, ...odd.entry },
          ];
          const syncState = { ...kind.value.syncState!, opening: 3, wallMs, ...odd.state };
          const { session, step } = kind.value;
          const contexts = [{ node: 0, digests: [], hasMore: false }];
          const answer = { ...blank(SyncAnswer), session, step, syncState, same: [0], entries, contexts };
          const request = { ...blank(SyncRequest), syncState, push: true, give: entries };
          channel.send(from, { kind: { $case: "answer", value: answer } });
          channel.send(from, { kind: { $case: "request", value: request } });
          channel.send(from, { kind: { $case: "rumors", value: { entries, known: [] } } });
        });
        return undefined as never;
      },
    });
    await world.runFor(6_000);
    t.deepEqual(world.failures, []);
    world.crash("n3");
    world.crash("n1");
    world.start("n1");
    await world.runFor(1_000);
    await world.call("n1", (map) => map.set("k", 1));
    await world.runFor(5_000);
    t.deepEqual([world.failures, world.node("n2").get("k")], [[], 1]);
    t.deepEqual(
      world.warnings.filter((warning) => /damaged/.test(JSON.stringify(warning))),
      [],
    );
  });

/** Two nodes. `reopen` restarts one with other options. */
async function pair(first: object, second: object) {
  const options: Record<string, object> = { n1: first, n2: second };
  const world = new World({
    seed: 1,
    nodes: 2,
    start: (host, peers) => createReplicatedMap(host, { peers, codec: jsonCodec(), ...options[host.id] }),
  });
  await world.runFor(3_000);
  async function reopen(id: string, changed: object): Promise<void> {
    options[id] = changed;
    world.crash(id);
    world.start(id);
    await world.runFor(10_000);
  }
  const warned = (text: string) => world.warnings.filter((one) => JSON.stringify(one).includes(text)).length;
  return { world, reopen, warned };
}

const briefTombstones = { certificateMs: 2_000, dormantMs: 0 };

test("maps that differ in treeDepth refuse to sync and say so, until it is corrected", async (t) => {
  const { world, reopen, warned } = await pair({ treeDepth: 1 }, { treeDepth: 2 });
  world.crash("n2");
  for (let i = 0; i < 50; i++) await world.call("n1", (map) => map.set(`k${i}`, i));
  await reopen("n1", { treeDepth: 1 });
  world.start("n2");
  await world.runFor(10_000);
  t.deepEqual([warned("treeDepth of 1, but n2 has 2"), warned("treeDepth of 2, but n1 has 1")], [1, 1]);
  for (const id of world.ids) t.is(world.node(id).metrics().syncs_completed_total, 0);
  await reopen("n2", { treeDepth: 1 });
  for (const id of world.ids) t.is(world.node(id).size, 50);
});

for (const [option, key, value] of [
  ["valueBytesMax", "large", "x".repeat(100_000)],
  ["keyLengthMax", "k".repeat(300), 1],
] as const)
  test(`${option} can be raised one node at a time, and only the entries beyond it wait`, async (t) => {
    const raised = { ...briefTombstones, [option]: 200_000, messageBytesMax: 2 ** 20 };
    const { world, reopen, warned } = await pair(raised, briefTombstones);
    t.deepEqual(world.warnings, []);
    await world.call("n1", (map) =>
      Promise.all([map.set(key, value), map.set("small", 1), map.delete("gone")]),
    );
    await world.runFor(20_000);
    t.deepEqual([[...world.node("n2").entries()], warned(option)], [[["small", 1]], 1]);
    await reopen("n2", raised);
    for (const id of world.ids) t.is(world.node(id).get(key), value);
    t.deepEqual(world.failures, []);
  });

test("a node keeps its large entries and compacts its journal after its limit was lowered", async (t) => {
  const small = { journalSegmentBytes: 4_096, valueBytesMax: 1_000 };
  const { world, reopen } = await pair(
    { ...small, valueBytesMax: 9_000 },
    { ...small, valueBytesMax: 9_000 },
  );
  await world.call("n1", (map) => map.set("large", "x".repeat(8_000)));
  await world.runFor(3_000);
  await reopen("n2", small);
  await world.call("n2", async (map) => {
    for (let i = 0; i < 1_500; i++) await map.set("k", "y".repeat(900));
  });
  t.deepEqual([world.failures, world.node("n2").has("large")], [[], true]);
});
