import fs, { existsSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from "node:fs";
import { copyFile, mkdir, readdir, stat, truncate } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { gunzipSync } from "node:zlib";
import { createHost } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import type { LogPosition } from "@coterie/state-machine";
import { depth } from "@coterie/test-support";
import test from "ava";
import * as fc from "fast-check";
import type { Command, Query } from "../../src/core/commands.ts";
import { allKeys } from "../../src/core/key-range.ts";
import { Machine } from "../../src/core/machine.ts";
import { type StateLimits, stateLimits } from "../../src/core/state.ts";
import { createStore } from "../../src/index.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { folderFor } from "../support/folder.ts";
import { everythingOf, story } from "../support/stories.ts";

const limits: StateLimits = { ...stateLimits, history: { revisionsMax: 7, bytesMax: 2 ** 20 } };

/** What a crash of the process at this moment leaves behind, opened elsewhere. */
async function crashed(from: string, to: string): Promise<string> {
  await mkdir(to);
  for (const name of await readdir(from))
    if (!name.endsWith("-shm")) await copyFile(join(from, name), join(to, name));
  return join(to, "state");
}

function open(path: string): DiskMachine {
  return new DiskMachine(path, limits, 0);
}

/** How many commands it has applied, as its records say. */
async function openedAt(machine: DiskMachine): Promise<number> {
  return (await machine.open()).get("applied")?.[0] ?? 0;
}

test("a state on disk equals one in memory, and after a crash the last synced one", async (t) => {
  const folder = await folderFor(t);
  let worlds = 0;
  await fc.assert(
    fc.property(story, fc.array(fc.boolean(), { minLength: 40, maxLength: 40 }), async (drawn, stores) => {
      const root = join(folder, `${worlds++}`);
      let crashes = 0;
      let machine = open(join(root, "0", "state"));
      await machine.open();
      const memory = new Machine(limits, 0);
      let stored = 0;
      let then = everythingOf(memory.state);
      let time = 0;
      const commands = drawn.map(([command, passed], i): [Command, LogPosition] => {
        time += passed;
        return [command, { index: i + 1, time }];
      });
      for (const [i, [command, at]] of commands.entries()) {
        t.deepEqual(machine.apply(command, at), memory.apply(command, at));
        if (stores[i]) {
          await machine.store(new Map([["applied", Uint8Array.of(i + 1)]]));
        }
        if (stores[i] && i % 3 > 0) {
          await machine.sync();
          [stored, then] = [i + 1, everythingOf(memory.state)];
        }
        if (i % 13 !== 12) continue;
        const path = await crashed(join(root, `${crashes}`), join(root, `${++crashes}`));
        await machine.close();
        machine = open(path);
        t.is(await openedAt(machine), stored);
        t.deepEqual(everythingOf(machine.state), then);
        for (const [again, position] of commands.slice(stored, i + 1)) machine.apply(again, position);
      }
      t.deepEqual(everythingOf(machine.state), everythingOf(memory.state));
      t.deepEqual(machine.state.keyspace.counts, memory.state.keyspace.counts);
      t.deepEqual([...machine.state.leases], [...memory.state.leases]);
      await machine.close();
    }),
    { numRuns: depth(10) },
  );
});

const put = (key: string, value = ""): Command => ({
  type: "transaction",
  if: [],
  do: [{ type: "put", key, value, lease: 0 }],
  else: [],
});

test("synced data survives a power failure, whatever else was written", async (t) => {
  const folder = await folderFor(t);
  const machine = open(join(folder, "0", "state"));
  await machine.open();
  machine.commitEachBatch();
  const apply = (i: number): void => {
    machine.apply(put(`${i}`, "x".repeat(500)), { index: i, time: i });
    void machine.store(new Map([["applied", Uint8Array.of(i)]]));
  };
  for (let i = 1; i <= 20; i++) apply(i);
  await machine.sync();
  const { size } = await stat(join(folder, "0", "state-wal"));
  for (let i = 21; i <= 40; i++) apply(i);
  const { size: full } = await stat(join(folder, "0", "state-wal"));
  for (let i = 1; i <= 8; i++) {
    const path = await crashed(join(folder, "0"), join(folder, `${i}`));
    await truncate(`${path}-wal`, size + Math.floor(((full - size) * i) / 9));
    const after = open(path);
    const applied = await openedAt(after);
    t.true(applied >= 20 && applied < 40, `${applied}`);
    t.is(after.state.keyspace.size, applied);
    await after.close();
  }
  await machine.close();
});

/** The files under this path that the process has open, where the system can tell. */
function openFiles(path: string): string[] {
  const files = readdirSync("/proc/self/fd").map((name) => {
    try {
      return readlinkSync(`/proc/self/fd/${name}`);
    } catch {
      return "";
    }
  });
  return files.filter((file) => file.startsWith(path));
}

test.runIf(existsSync("/proc/self/fd"))(
  "a snapshot whose receiver stops in the middle leaves no connection open",
  async (t) => {
    const folder = await folderFor(t);
    const disk = open(join(folder, "state"));
    await disk.open();
    for (let i = 1; i <= 200; i++) disk.apply(put(`${i}`, "x".repeat(1_000)), { index: i, time: i });
    await disk.store(new Map());
    const before = openFiles(folder).length;
    for (let i = 0; i < 20; i++) for (const _ of disk.snapshot()) break;
    // SQLite keeps a file descriptor for the next connection.
    t.true(openFiles(folder).length <= before + 1);
    // Nor does one that is never read.
    disk.snapshot();
    await disk.close();
    t.deepEqual(openFiles(folder), []);
  },
);

test("snapshots can be restored from memory to disk and back, and an interrupted one changes nothing", async (t) => {
  const folder = await folderFor(t);
  const memory = new Machine(limits, 0);
  for (let i = 1; i <= 30; i++) memory.apply(put(`${i % 12}`, `${i}`), { index: i, time: i });
  const disk = open(join(folder, "state"));
  await disk.open();
  disk.apply(put("old"), { index: 1, time: 1 });
  await disk.store(new Map([["applied", Uint8Array.of(1)]]));
  const broken = async function* () {
    yield* memory.snapshot();
    throw new Error("the sender is gone");
  };
  await t.throwsAsync(disk.restore(broken(), new Map()), { message: "the sender is gone" });
  t.is(disk.state.keyspace.size, 1);
  t.deepEqual(openFiles(`${folder}/state.new`), []);
  const chunks = async function* () {
    yield* memory.snapshot();
  };
  await disk.restore(chunks(), new Map([["applied", Uint8Array.of(30)]]));
  t.deepEqual(everythingOf(disk.state), everythingOf(memory.state));
  const written = disk.snapshot();
  disk.apply(put("later"), { index: 31, time: 31 });
  const back = new Machine(limits, 0);
  await back.restore(
    (async function* () {
      yield* written;
    })(),
  );
  t.deepEqual(everythingOf(back.state), everythingOf(memory.state));
  await disk.close();
  const again = open(join(folder, "state"));
  t.is(await openedAt(again), 30);
  t.is(again.state.keyspace.get("later"), undefined);
  await again.close();
});

test("a file of the first version opens, and can be changed", async (t) => {
  const folder = await folderFor(t);
  const stored = (name: string): Buffer => readFileSync(new URL(`../stored/${name}`, import.meta.url));
  writeFileSync(join(folder, "state"), gunzipSync(stored("disk.sqlite.gz")));
  const disk = new DiskMachine(join(folder, "state"), stateLimits, 0);
  // It was made of this log.
  const { commands } = JSON.parse(stored("5be0367.json").toString()) as { commands: [number, string][] };
  const memory = new Machine(stateLimits, 0);
  for (const [i, [time, command]] of commands.entries())
    memory.apply(memory.commands.decode(Buffer.from(command, "base64")), { index: i + 1, time });
  t.is(await openedAt(disk), commands.length);
  const tick = [{ type: "tick" }, { index: 100, time: 1_020 }] as const;
  for (const machine of [disk, memory]) machine.apply(...tick);
  t.deepEqual(everythingOf(disk.state), everythingOf(memory.state));
  t.deepEqual([...disk.state.leases], [...memory.state.leases]);
  await disk.close();
});

test("a lease whose client has chosen a negative id still ends after a restart", async (t) => {
  const path = join(await folderFor(t), "state");
  const put = { type: "put", key: "held", value: "", lease: -5 } as const;
  const first = open(path);
  await first.open();
  first.apply({ type: "grant", ttlMs: 100, lease: -5 }, { index: 1, time: 0 });
  first.apply({ type: "transaction", if: [], do: [put], else: [] }, { index: 2, time: 0 });
  await first.store(new Map());
  await first.close();
  const second = open(path);
  await second.open();
  t.truthy(second.state.keyspace.get("held"));
  second.apply({ type: "tick" }, { index: 3, time: 100 });
  t.is(second.state.keyspace.get("held"), undefined);
  await second.close();
});

test("a store on disk continues after a restart", async (t) => {
  const folder = await folderFor(t);
  const start = async () => {
    const host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory: join(folder, "log") });
    const store = await createStore(host, { log: createRaft, voters: ["a"], folder: join(folder, "state") });
    const close = async (): Promise<void> => {
      await store[Symbol.asyncDispose]();
      await host[Symbol.asyncDispose]();
    };
    return { store, close };
  };
  const first = await start();
  const changes = first.store.watch({ prefix: "stock/" });
  const revision = await first.store.put("stock/äpfel", "3", { timeoutMs: 60_000 });
  t.is((await changes.next()).value?.key, "stock/äpfel");
  await first.store.put("stock/äpfel", "2");
  await first.close();
  const second = await start();
  t.is((await second.store.get("stock/äpfel", { timeoutMs: 60_000 }))?.value, "2");
  t.is((await second.store.get("stock/äpfel", { revision }))?.value, "3");
  await second.close();
});

test("a replica that is being deleted is complete or deleted after a crash at any point", async (t) => {
  const folder = await folderFor(t);
  const value: Query = { revision: 0, if: [], else: [], do: [{ type: "get", keys: allKeys, limit: 1 }] };
  const start = async () => {
    const host = await createHost({ id: "a", listen: "tcp://127.0.0.1:*", directory: join(folder, "log") });
    const machine = new DiskMachine(join(folder, "state", "store"), stateLimits, 0);
    const options = { group: "store", voters: ["a"], stateMachine: machine, timeoutMs: 60_000 };
    return { host, machine, log: await machine.openWith(() => createRaft(host, options)) };
  };
  const powerFails = async (): Promise<void> => {
    throw new Error("The power fails.");
  };
  const first = await start();
  await first.log.propose(put("key"));
  await t.throwsAsync(first.machine.destroy(powerFails), { message: "The power fails." });
  await first.log[Symbol.asyncDispose]();
  await first.host[Symbol.asyncDispose]();

  const second = await start();
  t.like(await second.log.read(value), { answers: [{ entries: [{ key: "key" }] }] });
  await t.throwsAsync(second.machine.destroy(() => second.log.destroy().then(powerFails)));
  await second.host[Symbol.asyncDispose]();

  const third = await start();
  t.like(await third.log.read(value), { answers: [{ entries: [] }] });
  await third.log.propose(put("key"));
  await third.machine.destroy(() => third.log.destroy());
  t.deepEqual(await readdir(join(folder, "state")), []);
  await third.host[Symbol.asyncDispose]();
});

test.serial(
  "a state on disk works where only files that are open for writing can be synced, as on Windows",
  async (t) => {
    const [{ fsync }, { platform }] = [fs, process];
    let synced = 0;
    Object.assign(fs, {
      fsync(fd: number, done: fs.NoParamCallback) {
        synced++;
        // Fails unless the file is open for writing.
        fs.ftruncate(fd, fs.fstatSync(fd).size, done);
      },
    });
    syncBuiltinESMExports();
    Object.defineProperty(process, "platform", { value: "win32" });
    try {
      const machine = open(join(await folderFor(t), "state"));
      await machine.open();
      await machine.store(new Map());
      await machine.sync();
      await machine.close();
      t.is(synced, 1);
    } finally {
      Object.assign(fs, { fsync });
      syncBuiltinESMExports();
      Object.defineProperty(process, "platform", { value: platform });
    }
  },
);

test("a file with many leases, large values and a long history is checked while it changes, and opens again", async (t) => {
  const path = join(await folderFor(t), "state");
  const long = { ...stateLimits, history: { revisionsMax: 50, bytesMax: 2 ** 24 } };
  const [disk, again, memory] = [
    new DiskMachine(path, long, 0),
    new DiskMachine(path, long, 0),
    new Machine(long, 0),
  ];
  await disk.open();
  let index = 0;
  const apply = (command) => {
    index++;
    for (const machine of [disk, memory]) machine.apply(command, { index, time: index });
  };
  const write = (key, length, lease = 0) =>
    apply({ ...put(key), do: [{ type: "put", key, value: "x".repeat(length), lease }] });
  for (let lease = 100; lease < 400; lease++) {
    apply({ type: "grant", ttlMs: 60_000, lease });
    if (lease % 3 === 0) write(`key ${lease % 70}`, lease % 45 === 0 ? 70_000 : 9, lease);
  }
  await disk.store(new Map());
  let steps = 0;
  // Each step changes rows before, at and after the end of the first page, and discards history.
  for (const _ of disk.verify()) {
    for (const lease of [100, 353, 354, 399]) apply({ type: "renew", lease });
    apply({ type: "revoke", lease: 102 + 3 * ++steps });
    for (let i = 0; i < 5; i++) write(`key ${steps * 5 + i}`, 9);
    await disk.store(new Map());
  }
  const changes = ({ state: { keyspace } }) =>
    Array.from({ length: 52 }, (_, i) => keyspace.changesAfter(keyspace.compacted + i)?.revision);
  t.deepEqual([steps > 6, changes(disk)], [true, changes(memory)]);
  await disk.close();
  await again.open();
  const all = (machine) => [changes(machine), [...machine.state.leases], machine.state.keyspace.counts];
  t.true(isDeepStrictEqual(all(again), all(memory)));
  await again.close();
});
