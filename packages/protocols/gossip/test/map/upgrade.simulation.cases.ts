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
const horizon = (days, horizonLogical = 0) => ({
  $case: "forgotten",
  value: { revision: 1, horizonWallMs: todayMs + days * dayMs, horizonLogical },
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

/** Each node first starts on its entry in `journals`. */
function upgraded(journals, options = {}) {
  const unwritten = new Map(Object.entries(journals));
  const world = new World({
    seed: 1,
    nodes: Object.keys(journals),
    machines: { beginsAt: todayMs, health: options.health },
    async start(host, peers) {
      if (unwritten.has(host.id)) await writeJournal(host, unwritten.get(host.id));
      unwritten.delete(host.id);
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
  return { world, settled, restart };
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
  test(`a node that has missed a forgotten deletion stops its map, until it discards the value: ${mode}`, async (t) => {
    const current = [horizon(-35), entry("k", -50)];
    const options = { all: { mode }, c: {} };
    const { world, settled, restart } = upgraded(
      {
        a: [...member("a", "bc"), ...current],
        b: [...member("b", "ac"), ...current],
        c: [...member("c", "ab"), entry("k", -50), entry("x", -50)],
      },
      options,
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
    t.regex(world.warnings.at(-1).text, /[ab] may have deleted "x".* 1 value is in doubt.*whenAwayTooLong/);
    options.c = { whenAwayTooLong: "discard" };
    restart("c");
    t.deepEqual([await settled(), world.failures], [["k", "k", "k"], []]);
  });

for (const mode of ["push-pull", "push", "pull"])
  test(`a stopped map withholds its value, and resumes when the node with the tombstone starts: ${mode}`, async (t) => {
    const { world, settled } = upgraded(
      {
        a: [...member("a", "cd"), horizon(-35), tombstone("x", -2)],
        c: [...member("c", "a"), entry("x", -50), entry("u", -1)],
        d: [...member("d", "a"), horizon(-35)],
        n: [],
      },
      { all: { mode }, health: true },
    );
    for (const id of "an") world.crash(id);
    t.deepEqual(await settled(), ["AwayTooLongError", "u"]);
    t.regex(world.host("c").health.problems.join(), /has stopped/);
    world.crash("d");
    world.start("n");
    t.deepEqual(await settled(), ["AwayTooLongError", "u"]);
    for (const id of "ad") world.start(id);
    t.deepEqual(await settled(), ["u", "u", "u", "u"]);
    t.regex(world.warnings.at(-1).text, /has resumed/);
    t.deepEqual(world.host("c").health.problems, []);
  });

for (const [whenAwayTooLong, keys] of [
  ["keep", "k"],
  ["discard", ""],
])
  test(`one node ends the doubt of a former member for all nodes: ${whenAwayTooLong}`, async (t) => {
    const options = { a: {} };
    const { world, settled, restart } = upgraded(
      { ...pair(entry("k", -50)), c: [...member("c", "ab"), horizon(-35)], n: [] },
      options,
    );
    world.crash("c");
    await settled();
    world.start("c");
    t.deepEqual(await settled(), ["AwayTooLongError", "AwayTooLongError", "", "AwayTooLongError"]);
    options.a = { whenAwayTooLong };
    restart("a");
    t.deepEqual(await settled(), [keys, keys, keys, keys]);
    options.a = {};
    for (const id of world.ids) restart(id);
    t.deepEqual(await settled(), [keys, keys, keys, keys]);
  });

test("a kept value still loses to a tombstone that arrives later", async (t) => {
  const { world, settled } = upgraded(
    {
      a: [...member("a", "bc"), horizon(-35), tombstone("x", -2)],
      b: [...member("b", "ac"), horizon(-35)],
      c: [...member("c", "ab"), entry("x", -50)],
    },
    { c: { whenAwayTooLong: "keep" } },
  );
  world.crash("a");
  t.deepEqual(await settled(), ["x", "x"]);
  world.start("a");
  t.deepEqual(await settled(), ["", "", ""]);
});

const tornSnapshot = [
  { $case: "snapshotBegin", value: 3 },
  { $case: "seen", value: { latestWallMs: 0, latestLogical: 0 } },
];
const stale = {
  "its holder has never completed a sync": {
    a: [...member("a", "b"), horizon(-35)],
    c: [
      ...member("c", ""),
      { $case: "heard", value: { peer: "b", store: "", revision: 0 } },
      entry("x", -50),
    ],
  },
  "a crash has interrupted the peer's first opening": {
    a: [...member("a", "c"), horizon(-35), ...tornSnapshot],
    c: [...member("c", "a"), entry("x", -50)],
  },
  "a clock was ahead": {
    a: [...member("a", "c"), horizon(365, 2_000)],
    c: [...member("c", "a"), entry("x", 365, { logical: 1_999 })],
  },
};
for (const [name, journals] of Object.entries(stale))
  test(`a value whose deletion was forgotten does not return if ${name}`, async (t) => {
    t.deepEqual(await upgraded(journals).settled(), ["", "AwayTooLongError"]);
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
  "a write after the horizon, in the same millisecond of a clock that was ahead": [
    { ...pair(horizon(365, 2_000)), c: [...member("c", "ab"), entry("u", 365, { logical: 2_001 })] },
    "u",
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
  "a spare node that has deleted its own, later value of a key": [
    {
      ...pair(entry("k", -55)),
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

const manyEntries = (length) => Array.from({ length }, (_, i) => entry(`key ${i}`, -50));

test("the first opening needs no room for a second copy of the entries", async (t) => {
  const world = new World({ seed: 1, nodes: ["a"], machines: { beginsAt: todayMs }, start: (host) => host });
  const open = (host) =>
    createReplicatedMap(host, { peers: [], codec, valueBytesMax: 100, journalSegmentBytes: 16_384 });
  await world.call("a", (host) => writeJournal(host, [...member("a", "b"), ...manyEntries(5_000)]));
  const platter = world.platter("a");
  platter.sizeBytes = 1.5 * platter.usedBytes;
  for (const size of [5_001, 5_002]) {
    const found = await world.call("a", async (host) => {
      await using map = await open(host);
      await map.set(`new ${size}`, 1);
      return map.size;
    });
    t.deepEqual([found, world.failures], [size, []]);
  }
});

test("a copy of a converted folder that lacks its oldest file erases no value", async (t) => {
  // A kill has interrupted a compaction of 1.x, so the store's record also comes after the entries.
  const journals = pair(horizon(-35), ...manyEntries(1_000));
  journals.b.push(...member("b", "a"), horizon(-35));
  const { world, settled } = upgraded(journals);
  await settled();
  world.crash("b", "process");
  const oldest = world
    .platter("b")
    .list(folder)
    .find((file) => file.endsWith(".journal"));
  const copy = world.backUp("b");
  world.restore("b", { ...copy, files: new Map([...copy.files].filter(([path]) => !path.endsWith(oldest))) });
  world.start("b");
  await settled();
  t.deepEqual([world.node("a").size, world.node("b").size], [1_000, 1_000]);
  t.regex(world.warnings.at(-1).text, /lacks files/);
});

test("syncs with a stopped map become rare on both sides, until its node restarts", async (t) => {
  const options = { all: { mode: "pull" } };
  const { world, settled, restart } = upgraded(
    { a: [...member("a", "c"), horizon(-35)], c: [...member("c", "a"), entry("x", -50)] },
    options,
  );
  const begun = (id) => world.node(id).metrics().syncs_begun_total;
  await world.runFor(70_000);
  const before = world.ids.map(begun);
  await world.runFor(130_000);
  t.deepEqual(
    world.ids.map((id, i) => begun(id) - before[i]),
    [2, 2],
  );
  options.c = { whenAwayTooLong: "keep" };
  restart("c");
  t.deepEqual(await settled(), ["x", "x"]);
});

for (const [whenAwayTooLong, text] of [
  ["keep", /has kept 1000 values/],
  ["discard", /has discarded 1000 values/],
])
  test(`one warning counts the values of a batch: ${whenAwayTooLong}`, async (t) => {
    const { world, settled } = upgraded(
      { a: [...member("a", "c"), horizon(-35)], c: [...member("c", "a"), ...manyEntries(1_000)] },
      { c: { whenAwayTooLong, messageBytesMax: 4_096 } },
    );
    await settled();
    t.is(world.warnings.length, 1);
    t.regex(world.warnings[0].text, text);
  });
