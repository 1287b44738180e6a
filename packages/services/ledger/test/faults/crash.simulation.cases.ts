import { World } from "@coterie/simulation";
import { depth, isShort } from "@coterie/test-support";
import test from "ava";
import { suite as alone } from "../../simulation/ledger-alone.suite.ts";
import { readSigner } from "../../src/core/signatures/keys.ts";
import { createKey, type Ledger, verifierOf, verifyReceipt } from "../../src/index.ts";
import { openLedger } from "../../src/node/open-ledger.ts";

const name = "example.com/audit";
const key = createKey(name);
const settings = {
  name,
  publishMs: 5,
  segmentBytes: 2 ** 14,
  // Less than all rejected entries on a full disk.
  pendingBytesMax: 2 ** 17,
  witnesses: [],
  witnessMs: 1_000,
  sync: true,
};

/** A ledger whose machine crashes repeatedly, and the results that its users got. */
class CrashTest {
  readonly world: World<Ledger>;
  /** Entries that were confirmed as durable, by index. */
  readonly confirmed = new Map<number, string>();
  readonly receipts: { readonly index: number; readonly text: string }[] = [];
  #entries = 0;

  constructor(seed: number, sync = true) {
    const signer = readSigner(key);
    this.world = new World({
      seed,
      nodes: 1,
      start: ({ disk, clock }) => openLedger({ disk, clock, signer, settings: { ...settings, sync } }),
    });
  }

  /** Appends some entries in one call, and requests a receipt for one. */
  append(): void {
    this.world.on("n1", (ledger) => {
      const entries = Array.from(
        { length: this.world.random.between(0, 300) },
        () => `entry ${this.#entries++}`,
      );
      if (entries.length > 0) this.#append(ledger, entries).catch(() => {});
    });
  }

  async #append(ledger: Ledger, entries: readonly string[]): Promise<void> {
    const first = await ledger.appendAll(entries);
    for (const [i, entry] of entries.entries()) this.confirmed.set(first + i, entry);
    this.receipts.push({ index: first, text: await ledger.receipt(first) });
  }

  async crash(): Promise<void> {
    await this.world.runFor(this.world.random.between(0, 40));
    this.world.crash("n1", this.world.random.between(0, 4) === 0 ? "process" : "power");
    this.world.start("n1");
    await this.world.until(() => this.world.node("n1") !== undefined, 10_000);
  }

  /** Checks that every confirmed entry exists and that every signed root is still valid. */
  async check(): Promise<void> {
    const ledger = this.world.node("n1")!;
    let checked = false;
    const checking = (async () => {
      for (const [index, entry] of this.confirmed)
        if (Buffer.from((await ledger.read(index))!).toString() !== entry) throw new Error(`entry ${index}`);
      for (const { index, text } of this.receipts) {
        const { checkpoint } = verifyReceipt(text, this.confirmed.get(index)!, { log: verifierOf(key) });
        // The root of the tree at that size, computed from the present files.
        const then = await ledger.rootOf(checkpoint.size);
        if (Buffer.compare(then, checkpoint.root) !== 0) throw new Error(`root of ${checkpoint.size}`);
      }
    })().finally(() => {
      checked = true;
    });
    await this.world.until(() => checked, 100_000);
    await checking;
  }
}

test("after any crash, all confirmed entries exist and all signed checkpoints are valid", async (t) => {
  let receipts = 0;
  for (let seed = 1; seed <= depth(4); seed++) {
    const crashTest = new CrashTest(seed);
    const { world } = crashTest;
    for (let crashes = 0; crashes < 6; crashes++) {
      for (let i = 0; i < 5; i++) world.at(world.now + world.random.between(0, 30), () => crashTest.append());
      await crashTest.crash();
    }
    t.deepEqual(world.failures, [], `seed ${seed}`);
    await crashTest.check();
    receipts += crashTest.receipts.length;
  }
  t.true(isShort || receipts > 20, `${receipts} receipts`);
});

test("without syncs, a crash removes only unpublished entries, and none that were signed", async (t) => {
  let [lost, receipts] = [0, 0];
  for (let seed = 1; seed <= depth(4); seed++) {
    const crashTest = new CrashTest(seed, false);
    const { world, confirmed } = crashTest;
    for (let crashes = 0; crashes < 6; crashes++) {
      for (let i = 0; i < 5; i++) world.at(world.now + world.random.between(0, 30), () => crashTest.append());
      await crashTest.crash();
      // Entries are lost only at the end, and new ones may get their indexes.
      const { size } = world.node("n1")!;
      for (const index of [...confirmed.keys()].filter((index) => index >= size)) {
        confirmed.delete(index);
        lost++;
      }
    }
    t.deepEqual(world.failures, [], `seed ${seed}`);
    await crashTest.check();
    receipts += crashTest.receipts.length;
  }
  t.true(isShort || (lost > 0 && receipts > 20), `${lost} entries lost, ${receipts} receipts`);
});

test("on a full disk appends are rejected, and they succeed again once there is space", async (t) => {
  const crashTest = new CrashTest(7);
  const { world, confirmed } = crashTest;
  await world.until(() => world.node("n1") !== undefined, 10_000);
  const refusals = new Set<unknown>();
  const append = (): void =>
    world.on("n1", (ledger) => {
      ledger.appendAll(Array.from({ length: 100 }, () => "x".repeat(100))).then(
        (first) => confirmed.set(first, ""),
        (error) => refusals.add(error.code),
      );
    });
  const fill = async (): Promise<void> => {
    for (let i = 0; i < 30; i++) {
      append();
      await world.runFor(10);
    }
  };
  await fill();
  const before = confirmed.size;
  t.is(before, 30);
  world.platter("n1").full = true;
  await fill();
  t.deepEqual([...refusals], ["JOURNAL_FULL"]);
  world.platter("n1").full = false;
  refusals.clear();
  await world.runFor(100);
  const during = confirmed.size;
  await fill();
  t.deepEqual([confirmed.size, refusals.size], [during + 30, 0]);
  t.deepEqual(
    [...confirmed.keys()].sort((a, b) => a - b),
    Array.from(confirmed.keys(), (_, i) => i * 100),
  );
  world.crash("n1");
  world.start("n1");
  await world.until(() => world.node("n1") !== undefined, 10_000);
  t.is(world.node("n1")!.size, confirmed.size * 100);
  t.deepEqual(world.failures, []);
});

test("a checkpoint that a killed start had not synced is durable before the next start begins a journal", async (t) => {
  const world = new World({ seed: 1, nodes: 1, start: (host) => alone.node(host) });
  const steps = [];
  const isHeld = () => steps.slice(-2).join() === "rename public/checkpoint,fsync public";
  world.onStep(({ text }) => (steps.push(text) && isHeld() ? 60_000 : 0));
  t.true(await world.until(isHeld, 1_000));
  world.crash("n1", "process");
  steps.length = 0;
  world.start("n1");
  t.true(await world.until(() => world.node("n1") !== undefined, 5_000));
  t.regex(steps.join(), /^(?:(?!journal).)*fsync public,.*journal/);
});
