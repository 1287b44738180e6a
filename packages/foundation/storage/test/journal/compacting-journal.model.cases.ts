// A map with a few busy keys and many idle ones, whose state fills several parts and segments.
import assert from "node:assert/strict";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { memoryDisk, openCompactingJournal } from "../../src/index.ts";
import { CrashDisk, chance } from "../support/crash-disk.ts";
import { idle, slowDisk, turns } from "../support/slow-disk.ts";

const codec = {
  encode: (record) => ({ finish: () => Buffer.from(record) }),
  decode: (bytes) => Buffer.from(bytes).toString(),
};

/** Opens the map. The values of a key only grow. */
async function open(disk, partSize) {
  const map = { values: new Map(), acknowledged: new Map(), failures: [], partsDone: 0, compactions: 0 };
  const scrub = (check) => {
    map.verify = () => Array.fromAsync(check());
    return () => {};
  };
  const { journal, found } = await openCompactingJournal(disk, {
    ...{ folder: "j", codec, recordBytesMax: 400, segmentBytes: 8_192, extent: "check" },
    onFailure: (error) => map.failures.push(error),
    healing: { atOpen: "refuse", health: { scrub, damaged() {}, repaired() {} } },
  });
  for (const record of found) map.values.set(...record.split("=", 2).map(Number));
  const recordOf = (key) => `${key}=${map.values.get(key)}=`.padEnd(key < 5 ? 0 : 400);
  function* parts() {
    const keys = [...map.values.keys()];
    for (let at = 0; at < keys.length; at += partSize, map.partsDone++)
      yield keys.slice(at, at + partSize).map(recordOf);
    map.partsDone = 0;
    map.compactions++;
  }
  const set = async (keys, value) => {
    for (const key of keys) map.values.set(key, value);
    await journal.append(keys.map(recordOf), { size: map.values.size, parts });
    for (const key of keys) map.acknowledged.set(key, Math.max(value, map.acknowledged.get(key) ?? 0));
  };
  return Object.assign(map, { journal, found, set });
}

const range = (length, keyAt) => Array.from({ length }, (_, i) => keyAt(i));

test("a compaction in several parts loses nothing, whatever is written, closed or crashes meanwhile", async (t) => {
  const during = ["write", "close", "crash", "repair"];
  const situations = new Situations(...during, "a start after a compaction");
  for (let seed = 0; seed < 16; seed++) {
    const random = chance(seed);
    const disk = new CrashDisk(random);
    const map = await open(slowDisk(disk, random), 5 + random(20));
    await map.set(range(70, Number), 1);
    const busy = range(1_300, (i) => i % 5);
    const pending = [map.set(busy, 2)];
    const [what, parts] = [during[seed % 4], 1 + random(2)];
    for (let steps = 0; map.partsDone < parts && map.compactions === 0; steps++) {
      if (steps > 1e6) throw new Error("The compaction does not begin.");
      await null;
    }
    await turns(random(30));
    situations.reach(what, map.partsDone > 0);
    if (what === "repair") {
      await disk.remove("j/0000000000000000.journal");
      pending.push(map.verify());
    }
    for (let value = 3; value < 6; value++) pending.push(map.set([random(70), 70 + value], value));
    const settled = Promise.allSettled(pending);
    if (what === "crash") disk.crashed = true;
    else {
      if (what !== "close") await idle();
      await map.journal[Symbol.asyncDispose]();
      assert.deepEqual(map.failures, []);
    }
    await settled;
    const again = await open(disk.restart({ power: true }), 1);
    for (const [key, value] of what === "crash" ? map.acknowledged : map.values)
      assert.ok(again.values.get(key) >= value, `seed ${seed}: key ${key} has lost value ${value}`);
    if (what !== "write") continue;
    assert.ok(again.found.length < 1_000, "the outdated records are kept");
    situations.reach("a start after a compaction");
  }
  t.deepEqual(situations.missed, []);
});

test("a journal is compacted when it has 1,024 records and four for each key, also those from before a restart", async (t) => {
  const disk = memoryDisk();
  const first = await open(disk, 2);
  const write = async (map, count) => {
    const keys = range(count, (i) => i % 5);
    await map.set(keys, 1);
    await idle();
    return map.compactions;
  };
  t.is(await write(first, 600), 0);
  await first.journal[Symbol.asyncDispose]();
  const map = await open(disk, 2);
  t.deepEqual([await write(map, 443), await write(map, 1)], [0, 1]);
  t.deepEqual([await write(map, 1_038), await write(map, 1)], [1, 2]);
});
