import test from "ava";
import { isBaseDue, oldestNeeded } from "../../../src/backup/retention/retention.ts";
import {
  backupTo,
  problemOf,
  problemsOf,
  put,
  restored,
  single,
  TestBucket,
  wallOf,
} from "../../support/backups.ts";
import { dayMs, hourMs, KeptBackup, minuteMs } from "../../support/kept-backup.ts";
import { greeting, hold } from "../../support/nodes.ts";

const data = Buffer.from("a write");
const greetingIn = async (bucket, more?) => (await restored(bucket, more)).ask("a", greeting);
const numbersOf = ({ last }) => Array.from({ length: last.number - 1 }, (_, i) => i + 2);
const readAll = ({ last }, archive) =>
  Array.fromAsync(archive.segments(2, last.number), ({ documents }) => Number(documents[0].name));
const denyDeletes = (step) => {
  if (step.startsWith("remove")) throw new Error("403 AccessDenied");
};

async function write(count = 70, kept = new KeptBackup(), bytes = data) {
  for (let i = 0; i < count; i++) await kept.round(500, bytes);
  return kept;
}

async function demandAll(t, kept) {
  t.deepEqual(await readAll(kept, kept.open()), numbersOf(kept));
  t.deepEqual(await Array.fromAsync(kept.open().numbers(2)), numbersOf(kept));
}

test("a restore reaches each point within a merged object [slow]", async (t) => {
  const bucket = new TestBucket();
  const nodes = await single("merged", backupTo(bucket, { retentionMs: 480_000, intervalMs: 100 }));
  const times: number[] = [];
  for (let i = 0; i < 70; i++) {
    await put(nodes, String(i));
    await nodes.world.runFor(250);
    times.push(wallOf(nodes));
  }
  let downloads = 0;
  bucket.before = (step) => (downloads += Number(step.startsWith("read log")));
  await nodes.world.runFor(70_000);
  t.is(downloads, 0);
  t.deepEqual([bucket.names("merged/").length, bucket.names("log/").length], [1, 33]);
  for (const i of [20, 21, 69]) t.is(await greetingIn(bucket, { at: times[i] }), String(i));
  t.deepEqual(await problemsOf(bucket), []);
});

for (const at of ["read log/000000000/010", "create merged", "remove log/000000000/010"])
  test(`an uploader that pauses at "${at}" and its successor lose no segment`, async (t) => {
    const kept = await write();
    kept.restart();
    const [paused, resumed] = [Promise.withResolvers(), Promise.withResolvers()];
    kept.bucket.before = (step) => {
      if (!step.startsWith(at)) return undefined;
      paused.resolve();
      return resumed.promise;
    };
    const former = kept.round(10 * minuteMs);
    await paused.promise;
    await demandAll(t, kept);
    for (let i = 0; i < 40; i++) await kept.append(data);
    kept.restart();
    await kept.round(10 * minuteMs);
    t.is(kept.bucket.names("log/").length, 33);
    resumed.resolve();
    await former;
    await demandAll(t, kept);
    t.deepEqual(kept.lines, []);
  });

test("readers continue when their segments are merged meanwhile", async (t) => {
  const kept = await write();
  const readers = [kept.open().segments(2, 71), kept.open().numbers(2)];
  for (const reader of readers) await reader.next();
  await kept.round(10 * minuteMs);
  t.false(kept.bucket.objects.has("log/000000000/030"));
  for (const reader of readers)
    t.deepEqual(
      await Array.fromAsync(reader, (one) => Number(one.documents?.[0].name ?? one)),
      numbersOf(kept).slice(1),
    );
});

test("recent segments keep their names, and a late write to a freed name changes nothing", async (t) => {
  const kept = await write();
  const intrude = () => kept.open().append({ ...kept.last, number: 5, entries: {}, documents: [] });
  kept.restart();
  await kept.round(0);
  t.false(await intrude());
  await kept.round(10 * minuteMs);
  t.true(await intrude());
  await demandAll(t, kept);
  for (const name of kept.bucket.names("log/")) kept.bucket.objects.delete(name);
  t.is(await kept.open().lastNumber(), 39, "no merged number is used again");
});

test("merging downloads only few of the large segments [slow]", async (t) => {
  const kept = await write(100, await write(40, undefined, Buffer.alloc(2 ** 18)));
  let large = 0;
  kept.bucket.before = (step) =>
    (large += Number(step.startsWith("read log") && Number(step.slice(-3)) <= 41));
  await kept.round(10 * minuteMs);
  t.true(large < 16, `${large}`);
  t.true(kept.bucket.names("merged/").length > 0);
  await demandAll(t, kept);
});

test("denied deletes cause a warning but no problem, and are made up for later", async (t) => {
  const kept = await write();
  kept.bucket.before = denyDeletes;
  for (let i = 0; i < 2; i++) await kept.round(10 * minuteMs);
  t.is(kept.lines.length, 1);
  t.regex(kept.lines[0], /cannot delete old objects.*403/);
  t.is(kept.maintenance.problem, undefined);
  const damaged = kept.bucket.copy();
  damaged.objects.set(damaged.names("merged/")[0], data);
  t.deepEqual(await readAll(kept, kept.open(damaged)), numbersOf(kept), "the single segments still serve");
  kept.bucket.before = () => {};
  await kept.round(10 * minuteMs);
  t.is(kept.bucket.names("log/").length, 33);
});

test("a lost merged object and a damaged segment each cause one new base", async (t) => {
  const kept = await write();
  const { objects } = kept.bucket;
  await kept.round(10 * minuteMs);
  objects.delete(kept.bucket.names("merged/")[0]);
  await kept.round(10 * minuteMs);
  t.regex(kept.maintenance.problem, /has lost objects.*segments 2 to 39/);
  await write(70, kept);
  objects.set("log/000000000/075", data);
  kept.restart();
  for (let i = 0; i < 4; i++) await kept.round(10 * minuteMs);
  t.regex(kept.lines.at(-1), /075.*damaged/);
  t.deepEqual([kept.bucket.names("bases/").length, kept.maintenance.problem], [3, undefined]);
});

for (const [what, folder, from, to] of [
  ["a part", "parts/"],
  ["a base", "bases/"],
  ["a segment", "log/", -2, -1],
  ["all segments", "log/"],
  ["everything", ""],
])
  for (const restarts of [false, true])
    test(`${restarts ? "a restarted" : "an idle"} node mends a backup that has lost ${what}`, async (t) => {
      const [bucket, lines] = [new TestBucket(), []];
      const nodes = await single("losses", {
        ...backupTo(bucket, { retentionMs: 30_000 }),
        log: (line) => lines.push(line),
      });
      for (const value of ["first", "second", "third"]) {
        await put(nodes, value);
        await nodes.world.runFor(1_000);
      }
      for (const name of bucket.names(folder).slice(from, to)) bucket.objects.delete(name);
      if (restarts) {
        nodes.world.crash("a");
        await nodes.start("a", nodes.settings.get("a"));
      }
      await nodes.world.runFor(7_000);
      if (!restarts || folder) t.regex(String(lines), /missing|lost objects/);
      t.is(problemOf(nodes), undefined);
      t.is(await greetingIn(bucket), "third");
    });

test("idle shards upload no renewals, but the write after them", async (t) => {
  const bucket = new TestBucket();
  const nodes = await single("idle shards", { ...backupTo(bucket), store: { shards: 2 } });
  await put(nodes, "first");
  await nodes.ask("a", (cluster) => hold(cluster, "held"));
  await nodes.world.runFor(5_000);
  const indexOf = () => nodes.world.node("a").status().groups.coordination.commitIndex;
  const [index, changes] = [indexOf(), bucket.changes.length];
  await nodes.world.runFor(15_000);
  t.true(indexOf() > index, "the session was renewed");
  t.is(bucket.changes.length, changes);
  await put(nodes, "second");
  await nodes.world.runFor(1_000);
  t.is(await greetingIn(bucket), "second");
});

const yearMs = 365 * dayMs;
/** What happens before the step with this number. A step takes 12 hours. */
const histories = {
  "a node keeps running": () => {},
  "a node runs for only a moment at a time": (kept) => kept.restart(),
  "the clock jumps a year ahead every day": (kept, step) => {
    kept.wallOffset += (step % 2) * yearMs;
  },
  "a node restarts with a clock a year ahead": (kept, step) => {
    if (step !== 20) return;
    kept.wallOffset += yearMs;
    kept.restart();
  },
  "the clock goes back a year": (kept, step) => {
    if (step === 12) kept.wallOffset -= yearMs;
  },
  "uploaders with different clocks take turns": async (kept, step) => {
    kept.wallOffset += step % 2 ? -yearMs : yearMs;
    kept.restart();
    await kept.append();
  },
  "each start has an old clock at first": async (kept) => {
    kept.wallOffset -= yearMs;
    kept.restart();
    await kept.append();
    kept.wallOffset += yearMs;
  },
};
for (const [what, act] of Object.entries(histories))
  test(`an idle backup drops old data, but not early, if ${what}`, async (t) => {
    const kept = await write(2);
    const old = kept.base;
    let replacedAt = Number.NaN;
    for (let step = 0; step < 30 && (await kept.archive.bases())[0].first === old.first; step++) {
      await act(kept, step);
      await kept.round(12 * hourMs);
      if (kept.base !== old) replacedAt ||= kept.now;
    }
    t.true(kept.now - replacedAt >= 7 * dayMs);
    t.is(kept.bucket.names("parts/").length, 1);
    t.is(kept.last.header.time, kept.clock.wall());
    t.deepEqual(kept.lines, []);
  });

test("pruning keeps the base that another branch needs", async (t) => {
  const kept = Object.assign(await write(2), { needed: 3 });
  for (let day = 0; day < 20; day++) await kept.round(dayMs);
  t.is(kept.bucket.names("bases/").length, 2);
});

test("a branch keeps the segments before its first base for the retention", async (t) => {
  const kept = await write(1);
  const hasFirstAfter = async (ms) => {
    kept.now += ms;
    const last = { ...kept.last, header: { ...kept.last.header, branch: {} } };
    await kept.maintenance.start(kept.archive, last, kept.base, kept.needed, { merges: true, ownFrom: 0 });
    return kept.bucket.objects.has("log/000000000/001");
  };
  t.deepEqual([await hasFirstAfter(7 * dayMs), await hasFirstAfter(dayMs)], [true, false]);
});

test("retention keeps the base before its start, and a base is due in proportion to the changes", (t) => {
  const bases = [10, 20, 30].map((time) => ({ time }));
  t.deepEqual(
    [5, 18, 37, 38, 99].map((time) => oldestNeeded(bases, { time }, 7)?.time),
    [undefined, 10, 20, 30, 30],
  );
  t.is(oldestNeeded(bases, { time: 26, steadyTime: 99 }, 7), bases[0], "both clocks must agree");
  const isDue = (baseBytes, bytes, days, room = 1e12) =>
    isBaseDue({ bytes: baseBytes, time: 0 }, { bytes, time: days * dayMs }, 7 * dayMs, room);
  t.deepEqual(
    [isDue(1e10, 9e9, 4), isDue(1e10, 1e10, 0), isDue(1e10, 1, 5), isDue(1e10, 0, 99)],
    [false, true, true, false],
  );
  t.deepEqual(
    [isDue(1, 2e8, 0), isDue(1, 3e8, 0), isDue(1, 1e9, 3), isDue(1, 1e9, 3, 5e8)],
    [false, true, false, true],
  );
});

test("a former uploader may complete the first base after its successor's", async (t) => {
  const kept = new KeptBackup();
  await kept.append(data);
  const late = { ...kept.last.header, id: "late", first: 1, point: 1, parts: 1 };
  await kept.archive.addPart(late, 0, []);
  for (let i = 0; i < 2; i++) await kept.round(10 * minuteMs, data);
  await kept.archive.addBase(late);
  await kept.round(10 * minuteMs);
  t.deepEqual([kept.bucket.names("parts/").length, kept.lines], [2, []]);
});
