import { join } from "node:path";
import { seededRandom } from "@coterie/host";
import { depth, temporaryFolder } from "@coterie/test-support";
import test from "ava";
import { historyLimits } from "../../src/core/history/life.ts";
import { Machine } from "../../src/core/machine.ts";
import { DiskMachine } from "../../src/node/disk/disk-machine.ts";
import { chunksOf, play, snapshotOf } from "../support/disk-model.ts";
import { HistoryRun } from "../support/history-model.ts";
import { Scene } from "../support/scene.ts";

const small = {
  blockRecords: 3,
  blockBytes: 700,
  blockMs: 20_000,
  pageBytes: 40,
  streamBytesMax: 250,
  attemptsMax: 3,
};

function lowerLimits(t) {
  const usual = { ...historyLimits };
  t.teardown(() => Object.assign(historyLimits, usual));
  Object.assign(historyLimits, small);
}

async function drawRun(seed, seen) {
  const run = new HistoryRun(seededRandom(seed), seed % 3 === 0, seen);
  for (let i = 1; i <= 120; i++) {
    run.step();
    if (i % 4 === 0) run.check();
    if (i % 50 !== 0) continue;
    const snapshot = snapshotOf(run.machine);
    run.machine = new Machine();
    await run.machine.restore(chunksOf(snapshot));
  }
  run.finish();
  return run;
}

test.serial("drawn commands: the history shows what has happened, and leaves nothing behind", async (t) => {
  lowerLimits(t);
  const seen = new Set();
  for (let seed = 0; seed < Number(process.env.SEEDS ?? depth(30)); seed++)
    await t.notThrowsAsync(drawRun(seed, seen), `seed ${seed}`);
  t.deepEqual([...seen].sort(), ["dropped chunks", "many attempts", "no room", "retry"]);
});

test.serial(
  "drawn commands: a member on disk has the same history, through crashes and copies",
  async (t) => {
    lowerLimits(t);
    const folder = temporaryFolder(t);
    const counts = { lostCommands: 0, restores: 0, copies: 0, pauses: 0 };
    for (let seed = 0; seed < depth(3); seed++) {
      const { steps } = await drawRun(seed, new Set());
      // The member's record of its position has one byte.
      await play(join(folder, `${seed}.sqlite`), steps.slice(0, 255), seededRandom(seed), false, counts);
    }
    t.true(Object.values(counts).every(Boolean), JSON.stringify(counts));
  },
);

/** Puts messages, and deletes them. */
function endSome(scene, count, options = {}) {
  const messages = Array(count).fill({ body: new Uint8Array(1_000), keep: true, ...options });
  const { values } = scene.do({ type: "put", version: 7, queue: "q", messages });
  scene.do({ type: "purge", version: 1, queue: "q" });
  return values;
}

test.serial("a full history refuses no put, and drops its oldest messages in bounded steps [slow]", (t) => {
  const scene = new Scene({ bytesMax: 1e9 });
  const { state } = scene.machine;
  const { blobs } = state.history.archive;
  scene.do({ type: "limit", version: 5, bytesMax: 16e6 });
  for (let i = 0; i < 20; i++) t.is(endSome(scene, 1_000).length, 1_000);
  t.true(blobs.bytes > 3.9e6 && blobs.bytes <= 4e6 && state.usedBytes === 0);
  const has = (id) => scene.machine.query({ type: "life", id }) !== null;
  t.deepEqual([16_000, 17_000, 20_000].map(has), [false, true, true]);
  scene.do({ type: "limit", version: 5, bytesMax: 100_000 });
  t.true(blobs.bytes > 2e6);
  while (state.nextDue <= scene.time) scene.pass(0);
  t.true(blobs.bytes <= 25_000);
});

test.serial("the tags of a queued message count towards its size", (t) => {
  const scene = new Scene({ bytesMax: 1_000 });
  const put = (tags) =>
    scene.do({ type: "put", version: 7, queue: "q", messages: [{ body: Uint8Array.of(0), tags }] });
  t.is(put([..."abcdefg"]).refused, "full");
  put(["a"]);
  t.is(scene.machine.state.bytes, 402);
});

test.serial("before the upgrade to version 7, the wish to keep messages changes nothing", (t) => {
  const [plain, wishing] = [new Scene(), new Scene()];
  plain.put("a");
  wishing.put("a", { keep: true, keepMs: 5 });
  t.deepEqual(snapshotOf(wishing.machine), snapshotOf(plain.machine));
});

test.serial("a file without a history opens, and damage to the history is noticed", async (t) => {
  const path = join(temporaryFolder(t), "queues.sqlite");
  const scene = new Scene();
  const reopen = async (sql) => {
    await scene.machine.store(new Map());
    await scene.machine.sync();
    await scene.machine.close();
    const { DatabaseSync } = await import("node:sqlite");
    const database = new DatabaseSync(path);
    database.exec(sql);
    database.close();
    scene.machine = new DiskMachine(path);
    await scene.machine.open(() => {});
  };
  scene.machine = new DiskMachine(path);
  t.teardown(() => scene.machine.close());
  await scene.machine.open();
  scene.open("q");
  scene.put("old");
  await reopen("DROP TABLE blobs");
  endSome(scene, 1);
  await reopen("");
  t.like(scene.machine.query({ type: "life", id: 1 }), { body: "old", state: "cancelled" });
  await reopen("UPDATE blobs SET record = zeroblob(length(record))");
  t.throws(() => [...scene.machine.verify()], { name: "QueueCorruptError", message: /history/ });
});
