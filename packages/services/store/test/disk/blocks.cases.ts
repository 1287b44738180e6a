// A state on disk stores and discards its history in blocks.
import { deepStrictEqual } from "node:assert";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { gunzipSync } from "node:zlib";
import { seededRandom } from "@coterie/host";
import { Parts, SqliteFile } from "@coterie/service-kit/internal/disk";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { compact } from "../../src/core/encoding/codec.ts";
import { allKeys, oneKey } from "../../src/core/key-range.ts";
import { detached, plain } from "../../src/core/keyspace/versions.ts";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { apiOf } from "../../src/face.ts";
import { decodeBlock } from "../../src/node/disk/block-codec.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { fileErrors } from "../../src/node/disk/state-file.ts";
import { Group } from "../../src/node/group.ts";
import { StoreNode } from "../../src/node/store-node.ts";
import { folderFor } from "../support/folder.ts";
import { change, limits, varied } from "../support/varied.ts";

const at = { index: 1, time: 0 };
const put = (key, value = "") => ({ type: "put", key, value, lease: 0 });
const remove = (key) => ({ type: "delete", keys: oneKey(key) });
const keeping = (revisionsMax, bytesMax = 2 ** 24) => ({
  ...stateLimits,
  history: { revisionsMax, bytesMax },
});

async function opened(path, limits) {
  const machine = new DiskMachine(path, limits, 0);
  await machine.open();
  return machine;
}

function runSql(path, sql) {
  const database = new DatabaseSync(path);
  const rows = database.prepare(sql).all();
  database.close();
  return rows;
}

const blocksIn = (path) =>
  runSql(path, "SELECT * FROM revisions").map(({ number, record }) =>
    decodeBlock(number, Buffer.from(record)),
  );

/** What reads and watches at a revision return. */
function seenAt({ state: { keyspace } }, revision) {
  const next = keyspace.changesAfter(revision);
  const changes = next?.changes
    .map(detached)
    .map((one) => [plain(one), one.previous?.version ? one.previous : null]);
  const page = keyspace.countedPage(allKeys, 20, revision);
  return [keyspace.counts, keyspace.atCompacted.map(plain), page, next?.revision, changes];
}

function drawCommand(random, { revision, compacted }) {
  const key = () => `key ${random.between(0, 15)}`;
  const step = () => (random.float() < 0.3 ? remove(key()) : put(key(), "x".repeat(random.between(0, 99))));
  const kind = random.between(0, 199);
  if (kind === 0) return { type: "compact", revision: random.between(compacted, revision) };
  if (kind === 1) return { type: "advance", revision: revision + 500 };
  return change(...Array.from({ length: kind < 40 ? 4 : 1 }, step));
}

test("a history of several blocks equals the one in memory, through compactions and crashes [slow]", async (t) => {
  const [folder, random, limits] = [await folderFor(t), seededRandom(1), keeping(200, 54_000)];
  const memory = new Machine(limits, 0);
  const { keyspace } = memory.state;
  let disk = await opened(join(folder, "0", "state"), limits);
  const reached = new Set();
  let unsynced = [];
  for (let i = 1; i <= 1_500; i++) {
    const command = drawCommand(random, keyspace);
    unsynced.push(command);
    deepStrictEqual(disk.apply(command, at), memory.apply(command, at));
    if (i % 2 === 0) await disk.store(new Map());
    if (i % 170 === 0) unsynced = await disk.sync().then(() => []);
    if (i % 250 === 0) {
      cpSync(dirname(disk.path), join(folder, `${i}`), { recursive: true });
      await disk.close();
      const blocks = blocksIn(disk.path);
      t.true(blocks[0].at(-1).revision > keyspace.compacted, "discarded blocks are removed");
      if (blocks.length > 2 && blocks[0][0].revision <= keyspace.compacted)
        reached.add("a partly discarded block");
      if (blocks.flat().some(({ summaries }) => !summaries)) reached.add("a key that changes twice");
      disk = await opened(join(folder, `${i}`, "state"), limits);
      t.notThrows(() => [...disk.snapshot()]);
      for (const again of unsynced) disk.apply(again, at);
      t.notThrows(() => [...disk.verify()]);
      deepStrictEqual(disk.state.keyspace.lastChanged(999), keyspace.lastChanged(999));
    }
    const revision = random.between(keyspace.compacted, keyspace.revision);
    if (i % 3 === 0) deepStrictEqual(seenAt(disk, revision), seenAt(memory, revision));
  }
  t.is(reached.size, 2);
  disk.apply({ type: "compact", revision: keyspace.revision }, at);
  await disk.store(new Map());
  await disk.close();
  t.deepEqual(
    [blocksIn(disk.path), runSql(disk.path, "SELECT number FROM changes").length],
    [[], keyspace.size],
  );
});

test("a large revision has no summaries, and a load between two revisions ends their block", async (t) => {
  const [disk, memory] = [
    await opened(join(await folderFor(t), "state"), keeping(2)),
    new Machine(keeping(2), 0),
  ];
  const apply = async (command) => {
    for (const machine of [disk, memory]) t.is(machine.apply(command, at).refused, undefined);
    await disk.store(new Map());
    deepStrictEqual(...[disk, memory].map((one) => seenAt(one, memory.state.keyspace.compacted)));
  };
  await apply(change(put("a", "put")));
  const entry = { key: "a", value: "loaded", created: 1, revision: 1, version: 1, lease: 0 };
  await apply({ type: "load", revision: 2, entries: [entry] });
  await apply(change(put("b")));
  t.notThrows(() => [...disk.snapshot()]);
  await apply(change(...Array.from({ length: 70 }, (_, i) => put(`${i}`.padEnd(1_000)))));
  await apply(change({ type: "delete", keys: allKeys }));
  await disk.sync();
  t.deepEqual(
    blocksIn(disk.path)
      .flat()
      .map(({ summaries }) => summaries?.length),
    [70, undefined],
  );
  for (const key of "abc") await apply(change(put(key)));
  await disk.close();
});

test("the changes of the compacted revision survive a load that replaces them", async (t) => {
  const disk = await opened(join(await folderFor(t), "state"), stateLimits);
  disk.apply(change(put("a", "put")), at);
  const entry = { key: "a", value: "loaded", created: 1, revision: 1, version: 1, lease: 0 };
  // With this many entries, the replaced rows are deleted at once.
  disk.apply({ type: "load", revision: 2, entries: new Array(40).fill(entry) }, at);
  t.like(disk.state.keyspace.atCompacted, [{ value: "put" }]);
  await disk.close();
});

test("a file of format 2 continues in place, and then names format 3", async (t) => {
  const path = join(await folderFor(t), "state");
  writeFileSync(path, gunzipSync(readFileSync(new URL("../stored/9fe687ac.sqlite.gz", import.meta.url))));
  const memory = new Machine(limits, 0);
  const { keyspace } = memory.state;
  for (const [command, position] of varied()) memory.apply(command, position);
  for (const singleRows of [6, 3, 0]) {
    t.is(blocksIn(path).filter(([{ summaries }]) => !summaries).length, singleRows);
    const disk = await opened(path, limits);
    for (let revision = keyspace.compacted; revision <= keyspace.revision; revision++)
      deepStrictEqual(seenAt(disk, revision), seenAt(memory, revision));
    t.notThrows(() => [...disk.verify(), ...disk.snapshot()]);
    t.not(disk.fileTransfer.format, "store 2");
    for (const key of "abc") for (const machine of [disk, memory]) machine.apply(change(put(key)), at);
    await disk.store(new Map());
    await disk.close();
  }
  const file = await SqliteFile.open(path, fileErrors);
  t.like(compact().decode(new Parts(file).open()), { format: 3 });
  file.close();
});

test("a block that is missing, changed or misplaced is found by everything that needs it", async (t) => {
  const folder = await folderFor(t);
  const [good, path] = [await opened(join(folder, "good"), stateLimits), join(folder, "state")];
  for (let i = 0; i < 200; i++) good.apply(change(put("a")), at);
  await good.store(new Map());
  await good.close();
  const [, middle, last] = blocksIn(good.path).map((block) => block.at(-1).revision);
  for (const sql of [
    `DELETE FROM revisions WHERE number = ${middle}`,
    `DELETE FROM revisions WHERE number = ${last}`,
    `UPDATE revisions SET record = CAST(substr(record, 1, length(record) - 1) || x'01' AS BLOB) WHERE number = ${middle}`,
    `UPDATE revisions SET number = number + 1 WHERE number = ${middle}`,
  ])
    for (const use of [
      (machine) => [...machine.verify()],
      (machine) => [...machine.snapshot()],
      ({ state }) => [middle, last].map((revision) => state.keyspace.changesAfter(revision - 9)),
      (machine) => machine.apply({ type: "compact", revision: last }, at),
    ]) {
      cpSync(good.path, path);
      runSql(path, sql);
      const machine = await opened(path, stateLimits);
      t.throws(() => use(machine), { name: "StoreCorruptError" }, sql);
      await machine.close();
    }
});

test("a watch from the compacted revision waits while the state is repaired", async (t) => {
  const machine = await opened(join(await folderFor(t), "state"), keeping(1));
  const host = { clock: new ManualClock(), failed: new AbortController().signal };
  const api = apiOf(
    new StoreNode(
      host,
      new Group(host, { machine, log: { status: () => ({ requiredVersion: 6 }) } }, () => {}),
      {},
    ),
  );
  const fill = () => [..."ab"].map((key) => machine.apply(change(put(key)), at));
  fill();
  machine.suspend();
  const position = api.follow(allKeys, 1);
  t.deepEqual([api.oldestFollowed, position.next()], [2, undefined]);
  await machine.clear();
  fill();
  t.like(position.next(), { revision: 2, changes: [{ key: "a" }] });
  await machine.close();
});

test.serial(
  "with a full history, changes share their statements, and read no version to discard it",
  async (t) => {
    const machine = await opened(join(await folderFor(t), "state"), keeping(160));
    const write = async () => {
      for (let i = 1; i <= 256; i++) {
        machine.apply(i % 2 ? change(put("a")) : change(put("b"), put("c"), remove("a")), at);
        if (i % 32 === 0) await machine.store(new Map());
      }
    };
    await write();
    await machine.sync();
    const statements = [];
    for (const name of ["get", "all", "run"]) {
      const method = SqliteFile.prototype[name];
      SqliteFile.prototype[name] = function (sql, ...values) {
        statements.push(sql);
        return method.call(this, sql, ...values);
      };
      t.teardown(() => Object.assign(SqliteFile.prototype, { [name]: method }));
    }
    await write();
    t.notRegex(statements.join("\n"), /SELECT .* FROM changes/);
    t.true(statements.length < 512 / 10, `${statements.length}`);
    await machine.close();
  },
);
