import test from "ava";
import { listSpans } from "../../../src/backup/format/stored-segments.ts";
import { backupTo, problemsOf, put, rangesOf, restored, TestBucket, wallOf } from "../../support/backups.ts";
import { dayMs, KeptBackup, minuteMs } from "../../support/kept-backup.ts";
import { began, founders, greeting } from "../../support/nodes.ts";

/** Replaces an archive's requests, and counts them. Keeps only the contents that the maintenance reads. */
function countRequests(archive) {
  const objects = new Map();
  const requests = { put: 0, get: 0, list: 0 };
  const most = { objects: 0, copies: 0 };
  const namesIn = (folder) => [...objects.keys()].filter((name) => name.startsWith(folder));
  Object.assign(archive, {
    async create(name, chunks) {
      requests.put++;
      objects.set(name, /^(log|bases)/.test(name) ? Buffer.concat(chunks) : null);
      most.objects = Math.max(most.objects, objects.size);
      if (name.startsWith("bases/"))
        most.copies = Math.max(
          most.copies,
          new Set(namesIn("parts/").map((part) => part.split("/")[1])).size,
        );
      return true;
    },
    read(name) {
      requests.get++;
      if (!objects.has(name)) throw archive.missing(name);
      return objects.get(name);
    },
    *readAll(names) {
      for (const name of names) yield archive.read(name);
    },
    *names(folder, after = "") {
      const names = namesIn(folder).filter((name) => name > after);
      requests.list += 1 + Math.ceil(names.length / 1_000);
      yield* names.sort();
    },
    remove: async (name) => objects.delete(name),
  });
  return { requests, most };
}

// These run the real rules for merging, pruning and full copies on every segment of two weeks. The segments are made up, and the
// bucket skips compression and encryption, which do not change the number of objects.
for (const [state, stateBytes, writeBytes] of [
  ["1 MB", 1e6, 1_000],
  ["10 GB", 1e10, 300],
] as const)
  test.serial(
    `${state} with five writes of ${writeBytes} bytes a second keep three full copies and 20,000 objects at most`,
    async (t) => {
      t.timeout(900_000);
      const kept = Object.assign(new KeptBackup(), { stateBytes });
      const { requests, most } = countRequests(kept.archive);
      const data = Buffer.alloc(2.5 * writeBytes);
      // Pruning begins only in the second week.
      for (const days of [7, 14]) {
        while (kept.now < days * dayMs) await kept.round(500, data);
        t.log(`${days} days: ${JSON.stringify({ most, requests })}`);
        t.true(most.copies <= 3 && most.objects <= 20_000);
      }
      const [oldest] = await kept.archive.bases();
      t.true(oldest.first > 2 && oldest.time <= kept.clock.wall() - 7 * dayMs);
      const spans = await Array.fromAsync(listSpans(kept.archive, oldest.first));
      t.is(
        spans.reduce((sum, { first, last }) => sum + last + 1 - first, 0),
        kept.last.number + 1 - oldest.first,
      );
      t.deepEqual(kept.lines, []);
    },
  );

test.serial(
  "three nodes merge while their uploader crashes, and drop old data once they are idle",
  async (t) => {
    t.timeout(900_000);
    const bucket = new TestBucket();
    const nodes = await began("upkeep", founders, backupTo(bucket, { retentionMs: 10 * minuteMs }));
    const { world } = nodes;
    const times: number[] = [];
    for (let i = 0; i < 300; i++) {
      await put(nodes, String(i));
      await world.runFor(1_000);
      times.push(wallOf(nodes));
      if (i % 70 < 69) continue;
      const { leader } = world.node("a").status().groups.cluster;
      world.crash(leader);
      await world.runFor(3_000);
      await nodes.start(leader, nodes.settings.get(leader));
      await nodes.up(...founders);
    }
    t.true(bucket.names("merged/").length > 1);
    t.deepEqual(await problemsOf(bucket), []);
    for (const i of [30, 100, 170, 299])
      t.is(await (await restored(bucket, { at: times[i] })).ask("a", greeting), String(i));
    await world.runFor(25 * minuteMs);
    const [{ from, to }] = await rangesOf(bucket);
    t.true(from > times.at(-1) && to >= wallOf(nodes) - 10 * minuteMs);
    t.deepEqual([bucket.names("parts/").length, bucket.names("merged/")], [1, []]);
    t.is(await (await restored(bucket)).ask("a", greeting), "299");
  },
);
