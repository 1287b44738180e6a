import { seededRandom } from "@coterie/host";
import { memoryDisk } from "@coterie/storage";
import { depth } from "@coterie/test-support";
import test from "ava";
import { readSigner } from "../src/core/signatures/keys.ts";
import { createKey, MerkleTree, verifierOf, verifyConsistency, verifyReceipt } from "../src/index.ts";
import { openLedger } from "../src/node/open-ledger.ts";

const name = "example.com/audit";
const key = createKey(name);
const [signer, log] = [readSigner(key), verifierOf(key)];

/** Journal records of up to 2 KiB, so that a call often needs several, and an entry can be larger than a record. */
const settings = {
  name,
  publishMs: 1_000,
  segmentBytes: 2 ** 14,
  pendingBytesMax: 20_000,
  witnesses: [],
  witnessMs: 1_000,
  sync: true,
};

/** A clock that the test advances. */
class TestClock {
  time = 0;
  alarms = new Set();
  now = () => this.time;
  wall = () => this.time;
  wake = (at, run) => {
    const alarm = { at, run };
    this.alarms.add(alarm);
    return () => this.alarms.delete(alarm);
  };
  advance(ms) {
    this.time += ms;
    for (const alarm of [...this.alarms]) if (alarm.at <= this.time && this.alarms.delete(alarm)) alarm.run();
  }
}

const open = (disk, clock = new TestClock(), about = {}) =>
  openLedger({ disk, clock, signer, settings: { ...settings, ...about } });

/** The paths of all files in a folder. */
async function filesIn(disk, folder) {
  const files = [];
  for (const name of await disk.list(folder)) {
    const path = `${folder}/${name}`;
    const within = await filesIn(disk, path).catch(() => []);
    if (within.length > 0) files.push(...within);
    else if (
      await disk.open(path).then(
        () => true,
        () => false,
      )
    )
      files.push(path);
  }
  return files;
}

test("after any calls and restarts, a ledger has the same entries, roots and proofs as a tree in memory", async (t) => {
  for (let seed = 1; seed <= depth(2); seed++) {
    const random = seededRandom(seed);
    const disk = memoryDisk();
    let [clock, ledger] = [new TestClock(), undefined];
    ledger = await open(disk, clock);
    const [tree, entries, receipts] = [new MerkleTree(), [], []];
    for (let step = 0; step < 40; step++) {
      const kind = random.float();
      if (kind < 0.5) {
        // Several callers at once, whose entries must stay together.
        const calls = Array.from({ length: random.between(1, 3) }, () =>
          Array.from({ length: random.between(0, 90) }, () => Buffer.alloc(random.between(0, 60), `${step}`)),
        );
        if (random.float() < 0.2) calls.push([Buffer.alloc(3_000, "x"), Buffer.alloc(1, "y")]);
        const firsts = calls.map((call) => ledger.appendAll(call));
        for (const [i, call] of calls.entries()) {
          if (call.length > 0) t.is(await firsts[i], entries.length, `seed ${seed}, step ${step}`);
          entries.push(...call);
          for (const entry of call) tree.append(entry);
        }
        await Promise.all(firsts);
      } else if (kind < 0.6) await ledger.publish();
      else if (kind < 0.7) clock.advance(1_000);
      else if (kind < 0.8) {
        // Half of the restarts are crashes.
        if (random.float() < 0.5) await ledger[Symbol.asyncDispose]();
        clock = new TestClock();
        ledger = await open(disk, clock);
      } else if (entries.length > 0) {
        const index = random.between(0, entries.length - 1);
        t.deepEqual(Buffer.from(await ledger.read(index)), entries[index]);
        const receipt = await ledger.receipt(index);
        t.deepEqual(verifyReceipt(receipt, entries[index], { log }).checkpoint.root, tree.root());
        receipts.push([receipt, entries[index]]);
        const from = random.between(1, entries.length);
        t.true(verifyConsistency(await ledger.consistency(from), tree.root(from), tree.root()));
        t.deepEqual(await ledger.rootOf(from), tree.root(from));
      }
      t.is(ledger.size, entries.length);
      t.is(ledger.metrics().pendingBytes, 0);
    }
    for (const [receipt, entry] of receipts) t.notThrows(() => verifyReceipt(receipt, entry, { log }));
    t.true(entries.length > 400, `${entries.length}`);
  }
});

test("public files are written after publishMs, and partial ones stay until their tile is full", async (t) => {
  const [disk, clock] = [memoryDisk(), new TestClock()];
  const ledger = await open(disk, clock);
  for (let i = 0; i < 260; i++) {
    await ledger.append(`${i}`);
    if (i === 0) clock.advance(999);
    if (i === 0) t.is(ledger.metrics().published, 0);
    clock.advance(1_000);
    while (ledger.metrics().published <= i) await new Promise((resolve) => setImmediate(resolve));
  }
  await ledger.publish();
  await ledger[Symbol.asyncDispose]();
  const partial = (await filesIn(disk, "public")).filter((path) => path.includes(".p/"));
  const widths = (level: string) => [1, 2, 3, 4].map((width) => `public/tile/${level}/001.p/${width}`);
  t.deepEqual(partial.sort(), [...widths("0"), "public/tile/1/000.p/1", ...widths("entries")]);
  t.is(clock.alarms.size, 0, "no timer is left");
});

test("more than 4 MiB are published at once, and later entries again after publishMs", async (t) => {
  const clock = new TestClock();
  const about = { segmentBytes: 2 ** 23, pendingBytesMax: 2 ** 26 };
  const ledger = await open(memoryDisk(), clock, about);
  const published = () => ledger.metrics().published;
  const settle = () => new Promise((resolve) => setImmediate(resolve));
  for (let round = 0; round < 2; round++) {
    const size = await ledger.appendAll(Array(70).fill(new Uint8Array(60_000)));
    while (published() < size + 70) await settle();
    t.is(await ledger.append("small"), size + 70);
    for (let i = 0; i < 50; i++) await settle();
    t.is(published(), size + 70);
    clock.advance(1_000);
    while (published() < size + 71) await settle();
  }
});

test("more bytes than pendingBytesMax are rejected, and leave room for later entries", async (t) => {
  const ledger = await open(memoryDisk(), new TestClock(), { segmentBytes: 2 ** 18 });
  const entry = Buffer.alloc(9_998, "x");
  for (let round = 0; round < 20; round++) {
    const calls = [entry, entry, entry].map((each) => ledger.append(each));
    await t.throwsAsync(calls[2], { code: "LEDGER_BUSY" });
    t.deepEqual(await Promise.all(calls.slice(0, 2)), [2 * round, 2 * round + 1]);
    t.is(ledger.metrics().pendingBytes, 0);
  }
  // A single call may exceed the limit.
  t.is(await ledger.appendAll([entry, entry, entry]), 40);
});

test("a ledger with more than 65,536 entries continues after a restart [slow]", async (t) => {
  const [disk, about] = [memoryDisk(), { segmentBytes: 2 ** 23 }];
  {
    await using ledger = await open(disk, new TestClock(), about);
    await ledger.appendAll(Array.from({ length: 65_800 }, (_, i) => `${i}`));
  }
  const ledger = await open(disk, new TestClock(), about);
  t.is(await ledger.append("65800"), 65_800);
  for (const index of [0, 65_535, 65_536, 65_800])
    t.is(verifyReceipt(await ledger.receipt(index), `${index}`, { log }).checkpoint.size, 65_801);
  const roots = await Promise.all([65_536, 65_801].map((size) => ledger.rootOf(size)));
  t.true(verifyConsistency(await ledger.consistency(65_536), ...roots));
});
