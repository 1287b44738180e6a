// The queues with their state in a file.
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createHost, seededRandom } from "@coterie/host";
import { createRaft } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { depth, isShort, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { byText } from "../../src/core/collections.ts";
import { limits } from "../../src/core/limits.ts";
import { createQueues } from "../../src/index.ts";
import { cacheSizes } from "../../src/node/disk/disk-collections.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { sortKeyOf, textAt } from "../../src/node/disk/sort-keys.ts";
import { checkDisk, chunksOf, play, snapshotOf } from "../support/disk-model.ts";
import { drawJobSteps } from "../support/job-draws.ts";
import { Scene } from "../support/scene.ts";

/** A scene on disk, whose `restart` commits and opens the file again. */
async function diskScene(t, sizes = cacheSizes) {
  const path = join(temporaryFolder(t), "queues.sqlite");
  const scene = new Scene();
  const open = async () => {
    scene.machine = new DiskMachine(path, sizes);
    await scene.machine.open();
    scene.listen();
  };
  const commit = async () => {
    await scene.machine.store(new Map());
    await scene.machine.sync();
  };
  const restart = async (between) => {
    await commit();
    await scene.machine.close();
    await between?.();
    await open();
  };
  await open();
  scene.open("q", { bytesMax: 1e9 });
  t.teardown(() => scene.machine.close());
  return Object.assign(scene, { path, commit, restart });
}

async function rowsIn(path, table) {
  const { DatabaseSync } = await import("node:sqlite");
  const database = new DatabaseSync(path);
  const { count } = database.prepare(`SELECT count(*) AS count FROM ${table}`).get();
  database.close();
  return count;
}

test.serial(
  "drawn commands: a member on disk agrees with one in memory, through crashes and copies",
  async (t) => {
    const usual = { ...limits };
    t.teardown(() => Object.assign(limits, usual));
    const counts = await checkDisk(temporaryFolder(t), depth(20));
    t.true(isShort || Object.values(counts).every((count) => count > 0));
  },
);

test.serial(
  "drawn commands: members also agree on batches, owners, replacements and pools [slow]",
  async (t) => {
    const folder = temporaryFolder(t);
    const counts = { requests: 0, lostCommands: 0, restores: 0, copies: 0, pauses: 0 };
    for (let seed = 4; seed < 8; seed++) {
      const random = seededRandom(seed);
      await play(join(folder, `${seed}.sqlite`), await drawJobSteps(random, counts), random, false, counts);
    }
    t.true(counts.requests > 0 && counts.lostCommands > 0);
  },
);

test("keys on disk sort like numbers and texts in memory", (t) => {
  const numbers = [-Infinity, -1e300, -2, -0.5, 0, 1e-9, 1, 1.5, 256, 2 ** 53, Infinity];
  const texts = ["", "\0", "\0a", "a", "a\0", "ab", "ý", "þ", "ÿ", "Ā", "😀", "\ud83e", "\uffff"];
  for (const fields of [numbers, texts]) {
    const keys = fields.map((field, i) => sortKeyOf("p", [field, -i]));
    t.deepEqual(keys.toSorted(byText), keys);
  }
  t.is(sortKeyOf("", [-0]), sortKeyOf("", [0]));
  t.deepEqual(
    texts.map((text) => textAt(sortKeyOf("p", [text, 1]), 1)),
    texts,
  );
});

test("a snapshot shows the moment of its call, while the file changes and is replaced [slow]", async (t) => {
  const scene = await diskScene(t);
  for (let i = 0; i < 2_000; i++) scene.put(`${i}`, { id: `${i}` });
  await scene.machine.store(new Map());
  const expected = snapshotOf(scene.machine);
  const chunks = scene.machine.snapshot();
  for (let i = 0; i < 2; i++) scene.do({ type: "purge", queue: "q", version: 1 });
  await scene.commit();
  await scene.machine.restore(chunksOf(snapshotOf(scene.machine)), new Map());
  t.true(Buffer.concat([...chunks]).equals(expected));
});

test("purged messages and outdated ids leave the file", async (t) => {
  const scene = await diskScene(t);
  for (let i = 0; i < 1_000; i++) scene.put(`${i}`, { id: `${i}`, key: `${i % 7}`, delayMs: 1e6 });
  const rows = [];
  const count = async () =>
    rows.push([await rowsIn(scene.path, "messages"), await rowsIn(scene.path, "nodes")]);
  await scene.restart(count);
  scene.do({ type: "purge", queue: "q", version: 1 });
  scene.time += 5_000;
  scene.do({ type: "forget-ids", version: 4 });
  for (let i = 0; i < 10; i++) await scene.commit();
  await scene.restart(count);
  t.true(rows[0][0] === 1_000 && rows[0][1] > 100);
  t.deepEqual(rows[1], [0, 1]);
});

test("a purge and a new ageingMs let the event loop turn", async (t) => {
  const scene = await diskScene(t, { ...cacheSizes, unwrittenMax: 16, stepMs: 0 });
  for (let i = 0; i < 500; i++) scene.put(`${i}`, { priority: i % 2 });
  await scene.commit();
  const stepsOf = (command) => {
    const at = { index: 1_000, time: 0 };
    let count = 1;
    while (!scene.machine.prepareApply(command, at)) count++;
    scene.machine.apply(command, at);
    return count;
  };
  const ageing = { type: "open-queue", queue: "q", settings: { ageingMs: 5 }, defaults: {}, version: 3 };
  t.true(stepsOf(ageing) > 500);
  t.is(scene.machine.state.queues.get("q").next.id, 2);
  t.true(stepsOf({ type: "purge", queue: "q", version: 1 }) > 500);
  t.is(scene.machine.state.messages.size, 0);
});

test("the stale records that version 0 of move leaves are delivered as in memory, also after a restart", async (t) => {
  const play = async (scene) => {
    scene.open("other");
    for (const text of ["a", "b", "c"]) scene.put(text, { key: "k" });
    await scene.restart?.();
    scene.do({ type: "move", queue: "q", to: "other" });
    const session = scene.session("x");
    const seen = [];
    for (const [i, queue] of ["q", "other"].entries()) {
      await scene.restart?.();
      scene.taken();
      scene.consume(session, 1, queue, i + 1);
      for (let [one] = scene.taken(); one; [one] = scene.taken()) {
        seen.push(`${queue} ${one[0]}`);
        scene.end(one[0]);
      }
    }
    return [seen, scene.machine.digest()];
  };
  const expected = await play(new Scene());
  t.deepEqual(expected[0], ["q b", "other a", "other b", "other c"]);
  t.deepEqual(await play(await diskScene(t)), expected);
});

test("a changed, lost or outdated page never yields a wrong state", async (t) => {
  const scene = await diskScene(t);
  const files = [];
  const keep = async () => files.push(await readFile(scene.path));
  for (let i = 0; i < 150; i++) scene.put(`message ${i}`, { id: `${i}`, delayMs: 1 + (i % 2) * 1e6 });
  await scene.restart(keep);
  scene.pass(1);
  await scene.restart(keep);
  const expected = [snapshotOf(scene.machine), scene.waiting()];
  await scene.machine.close();
  const [old, good] = files;
  let noticed = 0;
  for (let at = 0; at < good.length; at += 4_096) {
    const bad = Buffer.from(good);
    const harms = [() => (bad[at + 4_000] ^= 1), () => bad.fill(0, at, at + 4_096)];
    if (at < old.length) harms.push(() => old.copy(bad, at, at, at + 4_096));
    harms[(at / 4_096) % harms.length]();
    await writeFile(scene.path, bad);
    scene.machine = new DiskMachine(scene.path);
    try {
      await scene.machine.open();
      t.deepEqual([snapshotOf(scene.machine), scene.waiting()], expected);
    } catch (error) {
      t.is(error.code, "QUEUE_CORRUPT");
      noticed++;
    }
    await scene.machine.close();
  }
  t.true(noticed >= 5, `${noticed} of ${good.length / 4_096} pages`);
});

/** Members `ids` with real files and connections. The logs take a snapshot after a few entries. */
async function members(t, ids) {
  const folder = temporaryFolder(t);
  const running = new Map();
  const log = (host, options) => createRaft(host, { ...options, snapshotEntries: 20, trailingEntries: 0 });
  const stop = async (id) => {
    const { queues, host } = running.get(id);
    running.delete(id);
    await queues[Symbol.asyncDispose]();
    await host[Symbol.asyncDispose]();
  };
  const start = async (id, isOnDisk) => {
    const directory = join(folder, id);
    const host = await createHost({ id, listen: "tcp://127.0.0.1:*", directory });
    for (const [other, { host: peer }] of running) {
      host.transport.connect(other, peer.transport.address);
      peer.transport.connect(id, host.transport.address);
    }
    const queues = await createQueues(host, {
      log,
      voters: ids,
      folder: isOnDisk ? join(directory, "state") : null,
    });
    running.set(id, { queues, host });
    return queues;
  };
  t.teardown(() => Promise.all([...running.keys()].map(stop)));
  return { start, stop, fileOf: (id) => join(folder, id, "state", "queues.sqlite") };
}

async function fill(queues, from, to) {
  const queue = await queues.open("q");
  for (let i = from; i < to; i++) await queue.put(`body ${i}`, { id: `${i}` });
}

const bodiesIn = async (queues) => (await queues.existing("q").peek(1_000)).map(({ body }) => body);
const bodiesUpTo = (count) => Array.from({ length: count }, (_, i) => `body ${i}`);

test("a member moves its snapshot and log into the file, and keeps its messages and ids [slow]", async (t) => {
  const { start, stop } = await members(t, ["a"]);
  await fill(await start("a", false), 0, 30);
  await stop("a");
  await fill(await start("a", true), 25, 60);
  await stop("a");
  t.deepEqual(await bodiesIn(await start("a", true)), bodiesUpTo(60));
});

test("members in memory and on disk form a group, which repairs a damaged file [slow]", async (t) => {
  const { start, stop, fileOf } = await members(t, ["a", "b", "c"]);
  const a = await start("a", true);
  const b = await start("b", false);
  await (await start("c", true)).log.barrier();
  await stop("c");
  await fill(a, 0, 50);
  t.deepEqual(await bodiesIn(await start("c", true)), bodiesUpTo(50));
  await stop("c");
  const file = await readFile(fileOf("c"));
  for (let at = file.indexOf("body 7"); at >= 0; at = file.indexOf("body 7", at)) file[at] ^= 1;
  await writeFile(fileOf("c"), file);
  const warnings = [];
  const onWarning = ({ message }) => warnings.push(message);
  process.on("warning", onWarning);
  t.teardown(() => process.off("warning", onWarning));
  const c = await start("c", true);
  t.deepEqual(await bodiesIn(c), bodiesUpTo(50));
  await fill(c, 50, 51);
  t.regex(warnings.join(), /message 8 is missing or has changed.*has rebuilt its state/s);
  for (const queues of [a, b, c]) await queues.log.barrier();
  for (const { machine } of [a, c]) t.is(machine.digest(), b.machine.digest());
});

test("folder must be a path", async (t) => {
  const opening = createQueues({}, { log: createRaft, voters: [], folder: "" });
  await t.throwsAsync(opening, { name: "OptionError", message: /folder must be the path/ });
});

test("a synced state survives a power failure", async (t) => {
  const start = async ({ stateDisk }) => {
    const machine = new DiskMachine("queues.sqlite", cacheSizes, stateDisk);
    return { machine, records: await machine.open() };
  };
  using world = new World({ seed: 1, nodes: 1, machines: { stateFiles: {} }, start });
  await world.call("n1", async ({ machine }) => {
    await machine.store(new Map([["kept", Uint8Array.of(1)]]));
    await machine.sync();
  });
  world.platter("n1").doomUnsynced();
  world.crash("n1");
  world.start("n1");
  t.true(await world.call("n1", ({ records }) => records.has("kept")));
});

test("a member that restarts while a queue has no limits for keys agrees with the others when the limits return", async (t) => {
  const keyRateWindowMs = 3_600_000;
  const run = async (restarts) => {
    const scene = await diskScene(t);
    const deploy = (declared) => scene.open("q", { ...declared, declared });
    const work = (key) => {
      scene.put(key, { key });
      if (scene.held.length > 0) scene.end(key);
    };
    scene.time = 1e9;
    scene.do({ type: "upgrade", version: 12 });
    deploy({ keyRateMax: 1, keyRateWindowMs });
    scene.consume(scene.session("x", 1e9), 1);
    work("a");
    scene.pass(0.9 * keyRateWindowMs);
    work("b");
    deploy({ keyRateWindowMs });
    if (restarts) await scene.restart();
    const { idBytes } = scene.machine.state;
    deploy({ keyRateMax: 1, keyRateWindowMs });
    scene.pass(0.2 * keyRateWindowMs);
    work("c");
    work("b");
    return { idBytes, waiting: scene.waiting() };
  };
  const control = await run(false);
  t.deepEqual(control.waiting, ["b"]);
  t.deepEqual(await run(true), control);
});

test("the order of a key's delays survives a restart", async (t) => {
  const scene = await diskScene(t);
  scene.do({ type: "upgrade", version: 13 });
  for (const [text, delayMs] of [
    ["a", 105],
    ["b", 103],
    ["c", 101],
  ]) {
    const message = { body: Buffer.from(text), key: "k", isAside: true, delayMs, dueOrder: 100 };
    scene.do({ type: "put", version: 10, queue: "q", messages: [message] });
    await scene.restart();
  }
  scene.pass(105);
  t.deepEqual(scene.waiting(), ["a", "b", "c"]);
});
