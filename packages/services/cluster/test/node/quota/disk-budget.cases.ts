import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { heldGroupsOf } from "@coterie/store/internal/face";
import { temporaryFolder } from "@coterie/test-support";
import test from "ava";
import {
  floorOf,
  historyOfDisk,
  logBoundsOf,
  pressureOf,
  quotaOfDisk,
  sharesOf,
} from "../../../src/core/disk-budget.ts";
import { limitsOf } from "../../../src/core/quota.ts";
import { measureMachine } from "../../../src/node/quota/capacity.ts";
import { excessText } from "../../../src/node/quota/quota-texts.ts";
import { codeOf, founders, Nodes, together } from "../../support/nodes.ts";

const [KiB, MiB, GiB] = [2 ** 10, 2 ** 20, 2 ** 30];
const spaces = (bytes) => ({ store: { kind: "disk", bytes }, queues: { kind: "disk", bytes } });

test("budget: the data, its history and the logs of any number of shards fit into their shares", (t) => {
  for (const room of [1, 1.5, 2, 6, 20, 1_000].map((size) => size * GiB)) {
    const shares = sharesOf(room);
    const rest = room - floorOf(room) - shares.journalBytes - shares.writeAheadBytes;
    t.true(quotaOfDisk(room) + historyOfDisk(room) <= rest / 2);
    for (const shards of [1, 9, 63]) {
      const { log, backlogBytesMax, stateFile } = logBoundsOf(room, shards);
      const kept = Math.max(log.trailingBytes, log.catchUpBytesMax ?? 256 * MiB, backlogBytesMax);
      t.true(2 * (shards + 2) * (log.snapshotBytes + kept) <= shares.journalBytes);
      t.true(4 * (shards + 1) * stateFile.checkpointBytes <= shares.writeAheadBytes);
    }
  }
});

test("budget: the warning and the floor depend only on the volume's size", (t) => {
  let pressure = "none";
  const at = (free) => (pressure = pressureOf({ freeBytes: free * MiB, totalBytes: GiB }, pressure));
  t.deepEqual([200, 190, 65, 63, 70, 81, 200, 210].map(at), "none low low full full low low none".split(" "));
});

test("budget: each kind of file counts, and foreign files do not", async (t) => {
  const data = temporaryFolder(t);
  const paths = [
    "state/store.sqlite",
    "state/store.sqlite-wal",
    "raft-groups/journal/1",
    "raft-groups/raft/store/snapshots/1",
    "state/store.sqlite.new",
    "state/other.log",
  ];
  for (const [i, path] of paths.entries()) {
    mkdirSync(dirname(join(data, path)), { recursive: true });
    writeFileSync(join(data, path), Buffer.alloc(2 ** i));
  }
  const { use, store, volume } = await measureMachine({ data, store: join(data, "state") });
  t.like(use, { stateBytes: 1, writeAheadBytes: 2, journalBytes: 4, copyBytes: 24 });
  t.deepEqual([store.availableBytes - use.freeBytes, store.bytes], [31, volume.totalBytes]);
});

test("budget: the majority of each group's voters decides", (t) => {
  const [large, small] = [spaces(3.5 * GiB), spaces(80 * MiB)];
  const full = { ...small, pressure: "full" };
  for (const [offers, up, places, wanted] of [
    [{ a: large, b: large, c: full }, "abc", ["abc"], ["1024 ab"]],
    [{ a: large, b: large, c: full }, "ab", ["abc"], ["1024 ab"]],
    [{ a: large, b: large, c: small }, "ac", ["abc"], ["1024 abc"]],
    [{ a: large, c: small }, "ac", ["abc"], [undefined]],
    [{ a: large, d: full, e: small }, "ade", ["a"], ["1024 a"]],
    [{ a: large, b: full, c: full }, "abc", ["abc"], ["20 bc"]],
    [{ a: large, b: large, c: full }, "ac", ["abc"], ["20 c"]],
    [{ a: large, b: large, c: large, d: full, e: full }, "abcde", ["abd", "cde"], ["1024 ab", "20 de"]],
  ]) {
    const store = places.map((voters) => ({ usedBytes: 20 * MiB, bytesMax: 500 * MiB, voters: [...voters] }));
    const limits = limitsOf("store", {
      offers: new Map(Object.entries(offers)),
      up: new Set(up),
      groups: { store },
    });
    t.deepEqual(
      limits.map((limit) => limit && `${Math.round(limit.bytesMax / MiB)} ${limit.nodes.join("")}`),
      wanted,
    );
  }
});

test("budget: a full minority reports a problem; a full majority keeps its history, refuses growth and recovers", async (t) => {
  const [nodes, free, lines] = [new Nodes("filled", founders), { a: GiB, b: GiB, c: GiB }, []];
  for (const id of founders) {
    const measure = async () => ({ ...spaces(GiB), volume: { freeBytes: free[id], totalBytes: GiB } });
    await nodes.start(id, { ...together, measure, log: (line) => lines.push(line) });
  }
  await nodes.up(...founders);
  const store = await nodes.ask("a", (cluster) => cluster.store());
  let count = 0;
  const { revision } = store;
  const after = async (change) => {
    Object.assign(free, change);
    await nodes.world.runFor(12_000);
    return [
      await nodes.ask("a", () => codeOf(store.put(`key/${count++}`, "x".repeat(2_000)))),
      founders.filter((id) => nodes.healths.get(id).problems.length > 0),
      store.metrics().store_compacted_revision > revision,
    ];
  };
  t.deepEqual(await after({ c: 150 * MiB }), ["done", [], false]);
  for (const text of [lines.join(), JSON.stringify(nodes.world.node("a").status().members)])
    t.regex(text, /The disk of node c is filling up/);
  t.deepEqual(await after({ c: 20 * MiB }), ["done", ["c"], false]);
  t.deepEqual(await after({ b: 20 * MiB }), ["STORE_LIMIT", [], false]);
  t.regex(lines.join("\n"), /The store is full, because .* give the nodes b, c more disk space/);
  t.is(await nodes.ask("a", () => codeOf(store.delete("key/0"))), "done");
  const namedBy = (id) =>
    nodes.world
      .node(id)
      .status()
      .members.flatMap(({ problems = [] }) => problems.map((text) => text.split(".")[0]))
      .sort();
  for (const id of founders)
    t.deepEqual(namedBy(id), ["The disk of node b is almost full", "The disk of node c is almost full"]);
  t.deepEqual(await after({ b: GiB, c: GiB }), ["done", [], false]);
  t.deepEqual(namedBy("a"), []);
});

test("budget: a node that is too small does not compare two equal sizes", (t) => {
  t.is(excessText("store", 1_300, 1_200), "it holds 1 KiB of the store, and has no room for more");
  t.is(excessText("store", 3 * MiB, MiB), "it holds 3.0 MiB of the store, but has room for 1.0 MiB");
});

async function sharded(seed, room) {
  const [nodes, lines] = [new Nodes(seed, ["a"]), []];
  const log = (line) => lines.push(line);
  await nodes.start("a", { founders: ["a"], store: { shards: 9 }, measure: async () => spaces(room), log });
  await nodes.up("a");
  return { nodes, lines, store: await nodes.ask("a", (cluster) => cluster.store()) };
}

test("budget: nine shards take nearly the whole quota, warn first, and have room after a delete [slow]", async (t) => {
  const { nodes, lines, store } = await sharded("uneven", 32 * MiB);
  let count = 0;
  const put = () => nodes.ask("a", () => codeOf(store.put(`key/${count++}`, "x".repeat(20 * KiB))));
  while ((await put()) === "done") if (count % 50 === 0) await nodes.world.runFor(1_500);
  const [{ usedBytes, bytesMax }] = nodes.world.node("a").status().quotas;
  t.true(heldGroupsOf(store).filter(({ state }) => state.keyspace.bytes > 0).length > 2);
  t.is(bytesMax, 4 * MiB);
  t.true(usedBytes > 0.9 * bytesMax && usedBytes < 1.02 * bytesMax, `${usedBytes}`);
  t.regex(lines.join("\n"), /The store is almost full/);
  for (let i = 0; i < 30; i++) await nodes.ask("a", () => store.delete(`key/${i}`));
  await nodes.world.runFor(2_000);
  t.is(await put(), "done");
});

test("budget: a shard's history stays within its share, with one warning", async (t) => {
  const { nodes, lines, store } = await sharded("history", 32 * MiB);
  let largest = 0;
  await nodes.ask("a", async () => {
    for (let i = 0; i < 60; i++) {
      await store.put("key", "x".repeat(10 * KiB));
      largest = Math.max(largest, heldGroupsOf(store)[0].state.keyspace.historyBytes);
    }
  });
  t.true(largest > 100 * KiB && largest < 150 * KiB, `${largest}`);
  t.is(lines.filter((line) => line.startsWith("The store keeps only 1.0 MiB of history")).length, 1);
});
