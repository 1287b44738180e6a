// Maps that start on journals of 1.x.
import { jsonCodec, World } from "@coterie/simulation";
import { openCompactingJournal } from "@coterie/storage";
import test from "ava";
import { ReplicaRecord } from "../../src/gen/replica.ts";
import { AwayTooLongError, createReplicatedMap } from "../../src/index.ts";

const dayMs = 86_400_000;
const todayMs = Date.UTC(2026, 5, 1);
const codec = jsonCodec();
const folder = "gossip/map";

/** `days` counts from the upgrade. */
function entry(key, days, { deleted = false, logical = 0, writer = "a#1" } = {}) {
  const value = deleted ? new Uint8Array(0) : codec.encode(days).finish();
  const stamp = { wallMs: todayMs + days * dayMs, logical, writer, opening: 0, count: 0 };
  return { $case: "entry", value: { entry: { key, ...stamp, deleted, value, ageMs: 0 }, dormant: false } };
}
const tombstone = (key, days, more) => entry(key, days, { ...more, deleted: true });
const horizon = (days) => ({
  $case: "forgotten",
  value: { revision: 1, horizonWallMs: todayMs + days * dayMs, horizonLogical: 0 },
});
/** The records of a node that has completed syncs with `peers`. */
const member = (id, peers) => [
  { $case: "store", value: `${id}.1` },
  ...[...peers].map((peer) => ({ $case: "heard", value: { peer, store: `${peer}.1`, revision: 1 } })),
];

async function writeJournal({ disk }, records) {
  const options = { folder, identity: folder, codec: ReplicaRecord, recordBytesMax: 1_024, onFailure() {} };
  const { journal } = await openCompactingJournal(disk, { ...options, segmentBytes: 16_384 });
  await journal.append(
    records.map((record) => ({ record })),
    { size: records.length, parts: () => [] },
  );
  await journal[Symbol.asyncDispose]();
}

/** Each node first starts on its entry in `journals`, and runs `before` ahead of each later start. */
function upgraded(journals, options = {}) {
  const [unwritten, before] = [new Map(Object.entries(journals)), {}];
  const world = new World({
    seed: 1,
    nodes: Object.keys(journals),
    machines: { beginsAt: todayMs },
    async start(host, peers) {
      if (unwritten.has(host.id)) await writeJournal(host, unwritten.get(host.id));
      unwritten.delete(host.id);
      await before[host.id]?.(host);
      const small = { treeDepth: 1, valueBytesMax: 100, journalSegmentBytes: 16_384 };
      return createReplicatedMap(host, { peers, codec, ...small, ...options.all, ...options[host.id] });
    },
  });
  function keysOf(id) {
    try {
      return [...world.node(id).entries()]
        .map(([key]) => key)
        .sort()
        .join("");
    } catch (error) {
      return error.name;
    }
  }
  /** The keys of each running node after a while. */
  async function settled() {
    await world.runFor(20_000);
    return world.ids.filter((id) => world.isUp(id)).map(keysOf);
  }
  function restart(id, isWiped = false) {
    world.crash(id);
    if (isWiped) world.wipe(id);
    world.start(id);
  }
  return { world, before, settled, restart };
}

for (const mode of ["push-pull", "push", "pull"])
  test(`deletions before and after the upgrade hold for a node that starts 40 days later: ${mode}`, async (t) => {
    const values = [entry("k", -9), entry("x", -9), entry("y", -9), entry("z", -9, { logical: 2_000 })];
    const current = [...values, entry("y", -5), tombstone("x", -2), tombstone("z", -9, { logical: 2_001 })];
    const { world, settled, restart } = upgraded(
      {
        a: [...member("a", "bc"), ...current],
        b: [...member("b", "ac"), ...current],
        c: [...member("c", "ab"), ...values, entry("u", -8, { writer: "c#1" })],
      },
      { all: { mode, certificateMs: 2_000, dormantMs: 4_000 } },
    );
    world.crash("c");
    await world.call("a", (map) => map.delete("y"));
    await settled();
    t.like(world.node("a").metrics(), { certificates: 0, dormant: 0 });
    for (const id of world.ids) world.jump(id, 40 * dayMs);
    for (const id of "ab") {
      restart(id, true);
      await settled();
    }
    world.start("c");
    t.deepEqual(await settled(), ["ku", "ku", "ku"]);
  });

test("a value of 1.x wins against a tombstone of the same millisecond by the usual order", async (t) => {
  const { settled } = upgraded({
    a: [...member("a", "b"), tombstone("x", -40), tombstone("y", -40)],
    b: [...member("b", "a"), entry("x", -40, { logical: 1 }), entry("y", -40, { writer: "b#1" })],
  });
  t.deepEqual(await settled(), ["xy", "xy"]);
});

for (const mode of ["push-pull", "push", "pull"])
  test(`a node that has missed a forgotten deletion stops its map, until its folder is moved away: ${mode}`, async (t) => {
    const current = [horizon(-35), entry("k", -50)];
    const { world, before, settled, restart } = upgraded(
      {
        a: [...member("a", "bc"), ...current],
        b: [...member("b", "ac"), ...current],
        c: [...member("c", "ab"), entry("k", -50), entry("x", -50)],
      },
      { all: { mode } },
    );
    world.crash("c");
    // The horizon outlasts a compaction, a restart and a replacement.
    await world.call("a", (map) => Promise.all(Array.from({ length: 1_100 }, (_, i) => map.set("k", i))));
    await world.runFor(1_000);
    restart("a");
    restart("b", true);
    await settled();
    world.start("c");
    t.deepEqual(await settled(), ["k", "k", "AwayTooLongError"]);
    await t.throwsAsync(
      world.call("c", (map) => map.set("k", 1)),
      { instanceOf: AwayTooLongError },
    );
    const second = () => createReplicatedMap(world.host("c"), { peers: [], codec });
    await t.throwsAsync(world.call("c", second), { name: "ChannelInUseError" });
    t.regex(world.warnings.at(-1).text, /may have deleted "x".*move the folder gossip\/map away/);
    before.c = async ({ disk }) => {
      for (const name of await disk.list(folder)) await disk.remove(`${folder}/${name}`);
    };
    restart("c");
    t.deepEqual([await settled(), world.failures], [["k", "k", "k"], []]);
  });

test("a new node that has copied a doubtful value drops it, and only its source stops", async (t) => {
  const { world, settled, restart } = upgraded({
    a: [...member("a", "c"), horizon(-35)],
    c: [...member("c", "a"), entry("x", -50)],
    n: [],
  });
  world.crash("a");
  t.deepEqual(await settled(), ["x", "x"]);
  world.crash("c");
  world.start("a");
  t.deepEqual(await settled(), ["", ""]);
  restart("n");
  world.start("c");
  t.deepEqual(await settled(), ["", "AwayTooLongError", ""]);
});

const pair = (...records) => ({
  a: [...member("a", "bc"), ...records],
  b: [...member("b", "ac"), ...records],
});
const healthy = {
  "spare nodes with a later horizon": [
    {
      ...pair(horizon(-60), entry("k", -50)),
      x: [...member("x", "y"), horizon(-35), entry("s", -70, { writer: "x#1" })],
      y: [...member("y", "x"), horizon(-35), entry("s", -70, { writer: "x#1" })],
    },
    "ks",
  ],
  "a write that has not spread": [{ ...pair(horizon(-35)), c: [...member("c", "ab"), entry("u", -1)] }, "u"],
  "a new node whose clock was behind": [
    { ...pair(horizon(-35)), c: [...member("c", ""), entry("u", -90)] },
    "u",
  ],
  "a horizon from a clock that was ahead": [
    {
      ...pair(horizon(365)),
      c: [...member("c", "ab"), entry("u", -0.5)],
      d: [...member("d", ""), entry("v", -3)],
    },
    "uv",
  ],
  "a horizon of a node that has never synced": [
    { ...pair(entry("k", -50)), c: [...member("c", ""), horizon(-35)] },
    "k",
  ],
  "a forgotten deletion whose value is still in the journal": [
    {
      ...pair(entry("x", -50), tombstone("x", -40), horizon(-40), { $case: "gone", value: "x" }),
      c: [...member("c", "ab"), entry("x", -50)],
    },
    "",
  ],
  "a spare node that has deleted its own value of a key": [
    {
      ...pair(entry("k", -45)),
      x: [...member("x", ""), entry("k", -50), tombstone("k", -40), { $case: "gone", value: "k" }],
    },
    "k",
  ],
  "a deletion whose tombstone only one node keeps": [
    {
      a: [...member("a", "bc"), horizon(-2)],
      b: [...member("b", "ac"), tombstone("x", -2)],
      c: [...member("c", "ab"), entry("x", -3)],
    },
    "",
  ],
};
for (const [name, [journals, keys]] of Object.entries(healthy))
  test(`the upgrade stops no map with ${name}`, async (t) => {
    const { world, settled } = upgraded(journals);
    t.deepEqual(
      await settled(),
      world.ids.map(() => keys),
    );
  });

test("a full node gets no horizon, and takes the old values once it has room", async (t) => {
  const options = { c: { entriesMax: 1 } };
  const { settled, restart } = upgraded(
    { ...pair(horizon(-35), entry("k", -50), entry("l", -50)), c: [] },
    options,
  );
  t.deepEqual(
    (await settled()).map(({ length }) => length),
    [2, 2, 1],
  );
  options.c = {};
  restart("c");
  t.deepEqual(await settled(), ["kl", "kl", "kl"]);
});
