// The files of a state on disk: the order of their steps, their rows, and the time while they are replaced.
import fs, { copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { isDeepStrictEqual } from "node:util";
import { gunzipSync } from "node:zlib";
import { KeyIndex, keyIndexSchema, Parts, SqliteFile } from "@coterie/service-kit/internal/disk";
import { FileSystem } from "@coterie/storage/internal";
import { idle, ManualClock } from "@coterie/test-support";
import test from "ava";
import { compact } from "../../src/core/encoding/codec.ts";
import { headOf } from "../../src/core/encoding/snapshot.ts";
import { allKeys, oneKey } from "../../src/core/key-range.ts";
import { Machine } from "../../src/core/machine.ts";
import { stateLimits } from "../../src/core/state.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { fileErrors } from "../../src/node/disk/state-file.ts";
import { Group } from "../../src/node/group.ts";
import { folderFor } from "../support/folder.ts";
import { change } from "../support/varied.ts";

const put = (key, value = "", lease = 0) => change({ type: "put", key, value, lease });
const at = { index: 1, time: 0 };
const corrupt = { name: "StoreCorruptError" };

/** Opens a state, and stores these commands. `machine.reported` has the damage that it has found. */
async function opened(path, ...commands) {
  const machine = Object.assign(new DiskMachine(path, stateLimits, 0), { reported: [] });
  machine.records = await machine.open((error) => machine.reported.push(error));
  for (const command of commands) machine.apply(command, at);
  if (commands.length > 0) await machine.store(new Map());
  return machine;
}

function runSql(path, sql) {
  const database = new DatabaseSync(path);
  database.exec(sql);
  database.close();
}

/** Records the steps that change or sync the files of a folder, until the end of the test, which must be serial. */
function traceFiles(t, folder) {
  const [steps, paths] = [[], new Map()];
  const nameOf = (path) => (path === folder ? "folder" : basename(path));
  const { call, open } = FileSystem.prototype;
  Object.assign(FileSystem.prototype, {
    async call(name, target, ...rest) {
      if (name === "unlink" && existsSync(target)) steps.push(`rm ${nameOf(target)}`);
      if (name === "rename") steps.push(`rename ${nameOf(target)}`);
      const result = await call.call(this, name, target, ...rest);
      if (name === "fsync") steps.push(`sync ${nameOf(paths.get(target))}`);
      return result;
    },
    open(path, flags) {
      if (flags & fs.constants.O_CREAT) steps.push(`create ${nameOf(path)}`);
      return open.call(this, path, flags).then((fd) => paths.set(fd, path) && fd);
    },
  });
  t.teardown(() => Object.assign(FileSystem.prototype, { call, open }));
  return steps;
}

test.serial(
  "each step on the files is durable before the step that relies on it, and before the call ends",
  async (t) => {
    const folder = await folderFor(t);
    const [path, steps] = [join(folder, "state"), traceFiles(t, folder)];
    const stepsOf = (call) => call.then(() => steps.splice(0).join(", "));
    writeFileSync(`${path}.new`, "half of a file");
    const machine = await opened(path, put("a", "old"));
    t.is(await stepsOf(machine.sync()), "rm state.new, sync folder, sync state-wal");
    const memory = new Machine(stateLimits, 0);
    memory.apply(put("a", "new"), at);
    // A snapshot that is being read keeps the write-ahead log of the old file.
    machine.snapshot();
    t.regex(
      await stepsOf(machine.restore(memory.snapshot(), new Map())),
      /^sync state\.new, rename state\.new, sync folder, rm state-wal, (rm state-shm, )?sync folder, rename state\.ready, sync folder$/,
    );
    t.is(machine.state.keyspace.get("a").value, "new");
    t.is(await stepsOf(machine.clear()), "rename state, sync folder, sync folder");
    t.is(await stepsOf(machine.clear()), "rm state.old, rename state, sync folder, sync folder");
    const destroyLog = () => machine.close().then(() => steps.push("destroy log"));
    t.is(
      await stepsOf(machine.destroy(destroyLog)),
      "create state.leaving, sync folder, destroy log, rm state, rm state.old, sync folder, rm state.leaving",
    );
    // After a crash, a log that finds itself behind its state has lost its files.
    for (const isRepairing of [false, true]) {
      for (const ending of ["", ".old", ".leaving"]) writeFileSync(path + ending, "");
      const log = { status: () => ({ isRepairing }), [Symbol.asyncDispose]: () => steps.push("close log") };
      t.is(
        await stepsOf(machine.openWith(async () => log)),
        `${isRepairing ? "close log, rm state, rm state.old, sync folder" : "rm state.old"}, rm state.leaving`,
      );
    }
  },
);

test("each part of the state is stored even if nothing else has changed, and so are the records", async (t) => {
  const path = join(await folderFor(t), "state");
  const memory = new Machine(stateLimits, 0);
  const piece = { type: "take", keys: oneKey("b"), from: 2, until: 130, entries: [] };
  const records = new Map();
  for (const [i, command] of [
    { ...put("a"), version: 2 },
    { type: "limit", bytesMax: 9_000 },
    { type: "keep", kept: "users" },
    { type: "advance", revision: 9 },
    { type: "give", keys: oneKey("b"), to: 1, pieceBytes: 999 },
    { type: "forget", until: 64 },
    piece,
    put("a"),
    { type: "compact", revision: 2 },
    { type: "compact", revision: 50 },
    { type: "compact", revision: 192 },
  ].entries()) {
    // The first write after the start stores all parts.
    const disk = await opened(path, { type: "tick" });
    for (const machine of [disk, memory]) machine.apply(command, { index: 1, time: i });
    const changes = new Map([
      [`größe ${i}`, Uint8Array.of(i)],
      [`größe ${i - 2}`, null],
    ]);
    for (const [name, value] of changes) value ? records.set(name, value) : records.delete(name);
    await disk.store(changes);
    await disk.close();
    const again = await opened(path);
    const seen = ({ state }) => [
      headOf(state),
      state.revision,
      state.keyspace.atCompacted.map(({ key }) => key),
    ];
    t.deepEqual(
      [seen(again), Object.fromEntries(again.records)],
      [seen(memory), Object.fromEntries(records)],
      command.type,
    );
    await again.close();
  }
});

test("a row that is missing, outdated, misplaced or from another file is found before it causes a wrong result", async (t) => {
  const folder = await folderFor(t);
  const [good, other, older, path] = ["good", "other", "older", "state"].map((name) => join(folder, name));
  const grant = { type: "grant", ttlMs: 100, lease: 7 };
  const commands = [
    grant,
    put("a", "1"),
    put("b", "1", 7),
    { type: "compact", revision: 3 },
    put("a", "2"),
    put("a", "3"),
    put("c"),
  ];
  for (const file of [good, other]) await (await opened(file, ...commands)).close();
  copyFileSync(good, older);
  await (await opened(good, { type: "keep", kept: "" }, { ...grant, lease: 8 })).close();
  const from = (file, table, where) =>
    `ATTACH '${file}' AS x; REPLACE INTO ${table} SELECT * FROM x.${table} WHERE ${where}`;
  const uses = {
    open: () => {},
    verify: (machine) => [...machine.verify()],
    snapshot: (machine) => [...machine.snapshot()],
    watch: ({ state }) => [3, 4, 5].map((revision) => state.keyspace.changesAfter(revision)),
    compact: (machine) => [machine.apply({ type: "compact", revision: 6 }, at), machine.store(new Map())],
  };
  for (const [sql, finders] of [
    ["DELETE FROM parts WHERE name = CAST('l7' AS BLOB)", "open"],
    ["UPDATE parts SET value = x'00' WHERE name = CAST('l7' AS BLOB)", "open"],
    ["UPDATE parts SET name = CAST('l9' AS BLOB) WHERE name = CAST('l7' AS BLOB)", "open"],
    [from(older, "parts", "name = CAST('h' AS BLOB)"), "open"],
    [from(older, "parts", "name = x'00'"), "open"],
    ["DELETE FROM changes WHERE number = 2", "verify snapshot"],
    ["DELETE FROM changes WHERE number = 1", "verify snapshot watch compact"],
    [from(other, "changes", "number = 2"), "verify snapshot"],
    [
      "UPDATE changes SET record = (SELECT record FROM changes WHERE number = 3) WHERE number = 4",
      "verify snapshot watch",
    ],
    ["DELETE FROM revisions", "open"],
    [from(other, "revisions", "true"), "open"],
  ])
    for (const name of finders.split(" ")) {
      copyFileSync(good, path);
      runSql(path, sql);
      if (name === "open") await t.throwsAsync(opened(path), corrupt, sql);
      else {
        const machine = await opened(path);
        const error = t.throws(() => uses[name](machine), corrupt, `${name}: ${sql}`);
        t.throws(() => machine.store(new Map()), { is: error });
        t.deepEqual(machine.reported, [error]);
        await machine.close();
      }
    }
});

test("a file of a later format is refused, and so is one of the first format that contradicts itself", async (t) => {
  const folder = await folderFor(t);
  const path = join(folder, "state");
  await (await opened(path)).close();
  const file = await SqliteFile.open(path, fileErrors);
  const [parts, roots] = [new Parts(file), compact()];
  parts.seal(roots.encode({ ...roots.decode(parts.open()), format: 4 }));
  file.close();
  await t.throwsAsync(opened(path), { name: "NewerDataError" });
  for (const sql of ["UPDATE versions SET value = NULL", "UPDATE rest SET value = x'ff'"]) {
    for (const end of ["", "-wal"])
      writeFileSync(
        path + end,
        gunzipSync(readFileSync(new URL(`../stored/525b9260.sqlite${end}.gz`, import.meta.url))),
      );
    runSql(path, sql);
    await t.throwsAsync(opened(path), corrupt, sql);
    t.deepEqual([existsSync(path), existsSync(`${path}.new`)], [true, false]);
  }
});

test.skipIf(process.platform === "win32")(
  "a file that is deleted while the node runs is not reported as synced",
  async (t) => {
    const folder = await folderFor(t);
    for (const [i, ending] of ["", "-wal"].entries()) {
      const machine = await opened(join(folder, `${i}`), put("a"));
      rmSync(machine.path + ending);
      await t.throwsAsync(machine.sync(), corrupt);
      t.is(machine.reported.length, 1);
      await machine.close();
    }
  },
);

test("an unknown error, a refused write and a file that cannot be opened are no damage", async (t) => {
  const folder = await folderFor(t);
  for (const [use, message] of [
    [(file) => file.get("SELECT ?", 1, 2), /out of range/],
    [(file) => file.get("SELECT ?", Symbol()), /cannot be bound/],
    [(file) => file.get("SELECT of_a_later_version()"), /no such function/],
    [(file) => file.exec("PRAGMA query_only = ON; CREATE TABLE rows (value)"), /readonly.*permission/],
  ]) {
    const file = await SqliteFile.open(join(folder, "state"), fileErrors);
    file.onDamage = () => t.fail();
    const error = t.throws(() => use(file), { code: "DISK_FAILED", message });
    t.throws(() => file.get("SELECT 1"), { is: error });
    file.close();
  }
  await t.throwsAsync(SqliteFile.open(folder, fileErrors), { code: "DISK_FAILED", message: /permission/ });
});

test("a changed header or schema is damage, although SQLite has no code for it", async (t) => {
  const folder = await folderFor(t);
  await (await opened(join(folder, "good"), put("a"))).close();
  const good = readFileSync(join(folder, "good"));
  for (const offset of [18, 47, good.indexOf("record")]) {
    const path = join(folder, `${offset}`);
    writeFileSync(path, good.with(offset, 120));
    const machine = new DiskMachine(path, stateLimits, 0);
    const use = async () => {
      await machine.open();
      machine.apply(put("b"), at);
      await machine.store(new Map());
      await machine.sync();
      return [...machine.verify()];
    };
    await t.throwsAsync(use, corrupt, `byte ${offset}`);
    await machine.close();
  }
});

test("a full disk is reported as such, and not as corruption", async (t) => {
  const file = await SqliteFile.open(join(await folderFor(t), "state"), fileErrors);
  const reported = [];
  file.onDamage = ({ code }) => reported.push(code);
  file.exec("CREATE TABLE rows (value BLOB); PRAGMA max_page_count = 3");
  t.throws(() => file.run("INSERT INTO rows VALUES (?)", new Uint8Array(99_000)), {
    message: /disk is full/,
  });
  t.deepEqual(reported, ["DISK_FULL"]);
  // SQLite may have rolled back the transaction, so the file must not be used any further.
  t.throws(() => file.all("SELECT * FROM rows"), { code: "DISK_FULL", message: /Free some space/ });
  file.close();
});

test("while a damaged state is rebuilt, its revision does not go back, and its readers wait", async (t) => {
  const path = join(await folderFor(t), "state");
  const commands = [put("a", "1"), put("a", "2"), put("a", "3")];
  const machine = await opened(path, ...commands);
  const [barriers, revisions] = [[], []];
  const log = {
    status: () => ({ requiredVersion: 6 }),
    barrier: () => new Promise((resolve) => barriers.push(resolve)),
  };
  const group = new Group({ clock: new ManualClock() }, { machine, log }, () =>
    revisions.push(group.revision),
  );
  const position = group.follow(allKeys, 2);
  machine.suspend();
  t.is(position.next(), undefined);
  await machine.clear();
  const read = group.inspect(({ keyspace }) => keyspace.get("a").value);
  for (const command of commands) {
    t.deepEqual([position.next(), group.revision, revisions], [undefined, 4, []]);
    barriers.shift()();
    await idle();
    machine.apply(command, at);
  }
  barriers.shift()();
  t.deepEqual([await read, position.next().revision, revisions], ["3", 3, [4]]);
  // A snapshot replaces the file under a reader.
  const { state } = machine;
  await machine.store(new Map());
  await machine.restore([...machine.snapshot()], new Map());
  t.deepEqual(revisions, [4, 4]);
  t.throws(() => state.keyspace.get("a"), { name: "StoppedError" });
  await machine.close();

  // A state that the log rejects at the start may be another store's.
  const rejected = await opened(path);
  rejected.suspend();
  t.is(rejected.state.revision, 1);
  await rejected.clear();
  rejected.apply(commands[0], at);
  t.is(rejected.state.keyspace.get("a").value, "1");
  await rejected.close();
});

test("an index that is larger than its cache keeps all keys through one large transaction", async (t) => {
  const file = await SqliteFile.open(join(await folderFor(t), "state"), fileErrors);
  file.exec(`PRAGMA synchronous = OFF; ${keyIndexSchema} BEGIN`);
  const [index, model] = [new KeyIndex(file, undefined), new Map()];
  const keyOf = (i) => `${(i * 7_919) % 3_000}`.padEnd(1_200);
  for (let i = 0; i < 4_000; i++) {
    const key = keyOf(i);
    if (model.has(key) && i % 2) model.delete(key) && index.delete(key);
    else model.set(key, i + 1) && index.set(key, i + 1, 0);
  }
  t.true(
    file.get("SELECT count(*) AS count FROM nodes").count > 512,
    "the index has written nodes by itself",
  );
  const wanted = [...model.keys()].sort().map((key) => model.get(key));
  for (const read of [index, new KeyIndex(file, index.flush())]) {
    const numbers = [];
    for (let page = { next: "" }; page.next !== null; numbers.push(...page.numbers))
      page = read.page(page.next);
    t.true(isDeepStrictEqual(numbers, wanted));
  }
  file.close();
});
