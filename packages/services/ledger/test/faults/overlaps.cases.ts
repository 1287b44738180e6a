// Entries and calls that arrive while the ledger writes its files or waits for a witness.
import { idle } from "@coterie/test-support";
import test from "ava";
import { verifyReceipt } from "../../src/index.ts";
import { LruCache } from "../../src/node/merkle/lru-cache.ts";
import { log, open, publishMs, texts } from "../support/memory-ledger.ts";

/** The steps that open a public file or change a public folder. */
const isPublic = (method, path) =>
  ["open", "rename", "syncFolder", "remove"].includes(method) && path.startsWith("public");

/** What the application does after it has added entries during a publication. */
const meanwhile = {
  nothing() {},
  "the next publication is due": ({ clock }) => clock.pass(2 * publishMs),
  "a receipt is asked for": async ({ ledger, calls }) => {
    const index = ledger.size - 1;
    const check = (receipt) => verifyReceipt(receipt, texts(index, 1)[0], { log });
    calls.push(ledger.receipt(index).then(check));
  },
  "publish is called": ({ ledger, calls }, t) => {
    const { size } = ledger;
    calls.push(ledger.publish().then((note) => t.is(note.split("\n")[1], `${size}`)));
  },
};

for (const [title, act] of Object.entries(meanwhile))
  test(`entries that arrive at any step of a publication are kept, followed and published: ${title}`, async (t) => {
    // The later entries complete a tile, and the journal's first segment.
    const [before, size] = [250, 300];
    for (let held = 1; ; held++) {
      const scene = Object.assign(await open(undefined, { sync: held % 2 === 1 }), { calls: [] });
      const { ledger, clock, disk } = scene;
      const followed = [];
      const following = (async () => {
        for await (const { index } of ledger.follow(before - 1)) followed.push(index);
      })();
      await ledger.appendAll(texts(0, before));
      const gate = Promise.withResolvers();
      let steps = 0;
      scene.onStep = (...step) => (isPublic(...step) && ++steps === held ? gate.promise : undefined);
      await clock.pass(publishMs);
      if (steps < held) return t.true(held > 6);
      await ledger.appendAll(texts(before, size - before));
      await act(scene, t);
      gate.resolve();
      await Promise.all(scene.calls);
      await clock.pass(3 * publishMs);
      t.deepEqual(ledger.metrics(), { size, published: size, pendingBytes: 0 }, `step ${held}`);
      t.is(clock.alarms.size, 0);
      t.deepEqual(
        followed,
        Array.from({ length: size - before + 1 }, (_, i) => before - 1 + i),
      );
      await ledger[Symbol.asyncDispose]();
      await following;
      const { ledger: again } = await open(disk, { sync: held % 2 === 1 });
      for (const index of [0, 249, 250, 255, 256, 299])
        t.is(String(Buffer.from(await again.read(index))), texts(index, 1)[0]);
    }
  });

test("a publication trims no entry from the journal that has arrived since its start", async (t) => {
  const scene = await open();
  await scene.ledger.appendAll(texts(0, 10));
  const gate = Promise.withResolvers();
  scene.onStep = (...step) => isPublic(...step) && gate.promise;
  const published = scene.ledger.publish();
  await scene.ledger.appendAll(texts(10, 600));
  gate.resolve();
  await published;
  t.is(scene.ledger.metrics().published, 10);
  t.is((await open(scene.disk)).ledger.size, 610);
});

test("a publication that finds the disk full is repeated without further calls", async (t) => {
  for (let failing = 1; ; failing++) {
    const scene = await open();
    const { ledger, clock } = scene;
    await ledger.appendAll(texts(0, 3));
    let steps = 0;
    scene.onStep = (...step) => {
      if (isPublic(...step) && ++steps === failing)
        throw Object.assign(new Error("full"), { code: "DISK_FULL" });
    };
    await clock.pass(3 * publishMs);
    t.is(ledger.metrics().published, 3);
    t.is(await ledger.append("more"), 3);
    if (steps < failing) return t.true(failing > 6);
  }
});

test("closing waits for appends that are not awaited, and publishes them", async (t) => {
  const { ledger, clock } = await open();
  const appended = [ledger.appendAll(texts(0, 100)), ledger.append("last")];
  await ledger[Symbol.asyncDispose]();
  t.deepEqual(await Promise.all(appended), [0, 100]);
  t.deepEqual([ledger.metrics().published, clock.alarms.size], [101, 0]);
});

test("entries of any size around the limit of a journal record stay in order through a crash", async (t) => {
  const { ledger, disk } = await open();
  // A record has up to 2,048 bytes, of which its index takes 8 and each entry's length 2.
  const calls = [[2_037], [2_038], [2_039], [0, 2_036], [0, 2_037], [4_000, 0, 4_000], [1_018, 1_018, 1]];
  const entries = calls.map((sizes, call) => sizes.map((size) => Buffer.alloc(size, call + 1)));
  t.deepEqual(await Promise.all(entries.map((call) => ledger.appendAll(call))), [0, 1, 2, 3, 5, 7, 10]);
  const { ledger: again } = await open(disk);
  for (const [index, entry] of entries.flat().entries()) t.true(entry.equals(await again.read(index)));
});

test("the cache of files shares a read, drops the least recently used file, and repeats a failed read", async (t) => {
  const cache = new LruCache(2);
  const reads = [];
  const get = (key) =>
    cache.get(key, async () => (reads.push(key) && key === "bad" ? Promise.reject(key) : key));
  t.deepEqual(await Promise.all([..."abacab"].map(get)), [..."abacab"]);
  for (let i = 0; i < 2; i++) await get("bad").catch(idle);
  t.deepEqual(reads, ["a", "b", "c", "b", "bad", "bad"]);
});
