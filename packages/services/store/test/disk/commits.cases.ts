// A state on disk commits many batches together, and keeps its write-ahead log short.
import { cpSync, rmSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { SqliteFile } from "@coterie/service-kit/internal/disk";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { keysWithPrefix } from "../../src/core/key-range.ts";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { apiOf } from "../../src/face.ts";
import { createStore } from "../../src/index.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { Group } from "../../src/node/group.ts";
import { StoreNode } from "../../src/node/store-node.ts";
import { folderFor } from "../support/folder.ts";
import { change } from "../support/varied.ts";

const at = { index: 1, time: 0 };
const put = (key, length = 0) => ({ type: "put", key, value: "x".repeat(length), lease: 0 });
const records = (count) => new Map([["count", Uint8Array.of(count)]]);

async function opened(t, folder) {
  const machine = new DiskMachine(join(folder ?? (await folderFor(t)), "state"), stateLimits);
  const count = (await machine.open()).get("count")?.[0] ?? 0;
  return Object.assign(machine, { count });
}

/** Opens what a crash of the process would leave behind now. */
function afterCrash(t, { path }, folder) {
  cpSync(dirname(path), folder, { recursive: true });
  return opened(t, folder);
}

async function fill(machine, from, to) {
  for (let i = from; i < to; i++) {
    machine.apply(change(put(`${i}`, 500_000)), at);
    await machine.store(records(i + 1));
  }
}

test("a crash loses only the last few batches, and closing loses only a transaction with half a batch", async (t) => {
  const machine = await opened(t);
  await fill(machine, 0, 7);
  const crashed = await afterCrash(t, machine, await folderFor(t));
  t.deepEqual([crashed.count, crashed.state.keyspace.size], [5, 5]);
  await fill(crashed, 5, 7);
  crashed.apply(change(put("not stored")), at);
  for (const [closed, count] of [
    [machine, 7],
    [crashed, 5],
  ]) {
    await closed.close();
    const again = await opened(t, dirname(closed.path));
    t.deepEqual([again.count, again.state.keyspace.size], [count, count]);
    await again.close();
  }
});

test.serial(
  "a thread keeps the write-ahead log short, also while a snapshot waits for its receiver [slow]",
  async (t) => {
    const { get } = SqliteFile.prototype;
    SqliteFile.prototype.get = function (sql, ...values) {
      if (sql.includes("wal_checkpoint")) t.fail("The main thread has done a checkpoint.");
      return get.call(this, sql, ...values);
    };
    t.teardown(() => Object.assign(SqliteFile.prototype, { get }));
    const machine = await opened(t);
    const megabytes = () => statSync(`${machine.path}-wal`).size / 2 ** 20;
    await fill(machine, 0, 42);
    t.true(megabytes() < 12, `${megabytes()}`);
    const snapshot = machine.snapshot();
    await fill(machine, 42, 142);
    t.true(megabytes() < 12, `${megabytes()}`);
    const copy = new Machine();
    await copy.restore(snapshot);
    t.is(copy.state.keyspace.size, 42);
    await machine.close();
  },
);

test("a write-ahead log that was deleted is noticed before a checkpoint", async (t) => {
  const machine = await opened(t);
  rmSync(`${machine.path}-wal`);
  await t.throwsAsync(fill(machine, 0, 7), { name: "StoreCorruptError", message: /write-ahead log/ });
  await machine.close();
});

test("a large compaction removes its rows in steps, and continues after a crash between them [slow]", async (t) => {
  const machine = await opened(t);
  machine.apply(change(...Array.from({ length: 8_000 }, (_, i) => put(`old/${i}`)), put("kept")), at);
  machine.apply(change({ type: "delete", keys: keysWithPrefix("old/") }), at);
  machine.apply({ type: "compact", revision: machine.state.revision }, at);
  const folder = await folderFor(t);
  const storing = machine.store(records(1));
  const crashed = await afterCrash(t, machine, folder);
  t.true(storing instanceof Promise);
  await storing;
  for (const one of [machine, crashed]) {
    const copy = new Machine();
    await copy.restore(one.snapshot());
    t.deepEqual([...copy.state.keyspace.keysIn(keysWithPrefix(""))], ["kept"]);
    await one.store(new Map());
    t.notThrows(() => [...one.snapshot(), ...one.verify()]);
    await one.close();
  }
});

test("a server's snapshot of the keys has all finished batches", async (t) => {
  const machine = await opened(t);
  const host = { clock: new ManualClock(), failed: new AbortController().signal };
  const group = new Group(host, { machine, log: { status: () => ({ requiredVersion: 6 }) } }, () => {});
  await fill(machine, 0, 1);
  const api = apiOf(new StoreNode(host, group, {}));
  const count = () => {
    const { base, history } = api.snapshot();
    return [...base, ...history].length;
  };
  t.is(count(), 1);
  await fill(machine, 1, 2);
  machine.apply(change(put("not stored")), at);
  t.is(count(), 2);
  await machine.close();
});

test.serial(
  "a node reports a full disk and can be closed, and the next start has all acknowledged writes",
  async (t) => {
    const directory = await folderFor(t);
    const options = { log: createRaft, voters: ["a"], folder: join(directory, "state"), timeoutMs: 60_000 };
    const hostOptions = { id: "a", listen: "tcp://127.0.0.1:*", directory };
    const { open } = SqliteFile;
    let count = 0;
    try {
      SqliteFile.open = async (...args) => {
        const file = await open(...args);
        file.exec("PRAGMA max_page_count = 1000");
        return file;
      };
      await using host = await createHost(hostOptions);
      await using store = await createStore(host, options);
      const full = new AbortController();
      host.health.onProblem(() => full.abort());
      await t.throwsAsync(async () => {
        for (; count < 20; count++) await store.put(`${count}`, "x".repeat(500_000), { signal: full.signal });
      });
      t.false(host.failed.aborted);
      t.regex(host.health.problems[0], /store\.sqlite.*Free some space/);
    } finally {
      SqliteFile.open = open;
    }
    await using host = await createHost(hostOptions);
    await using store = await createStore(host, options);
    t.true(count > 5);
    t.is((await store.get(`${count - 1}`))?.value.length, 500_000);
  },
);

test.serial("many small puts share their statements, and rows that still wait can be read", async (t) => {
  const machine = await opened(t);
  const { run } = SqliteFile.prototype;
  let statements = 0;
  SqliteFile.prototype.run = function (...given) {
    statements++;
    return run.apply(this, given);
  };
  t.teardown(() => Object.assign(SqliteFile.prototype, { run }));
  for (let i = 0; i < 330; i++) machine.apply(change(put(`${i % 3}`, 10)), at);
  t.is(statements, 14);
  t.notThrows(() => [...machine.verify()]);
  for (let i = 0; i < 5; i++) machine.apply(change(put("last", i)), at);
  await machine.store(records(1));
  const copy = new Machine();
  await copy.restore(machine.snapshot());
  t.deepEqual(copy.state.keyspace.counts, machine.state.keyspace.counts);
  await machine.close();
});
