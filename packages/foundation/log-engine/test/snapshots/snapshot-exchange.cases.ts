// A leader serves more followers than it has transfers, while it loses the leadership and its copies fail.
import assert from "node:assert/strict";
import { ManualClock } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import { Snapshots } from "../../src/snapshots/exchange.ts";
import { GroupSnapshots } from "../../src/snapshots/group-snapshots.ts";
import { forEachSeed } from "../support/draws.ts";

const situations = new Situations(
  "all transfers in use",
  "a request during a copy",
  "a copy is too old when it is complete",
  "a repair outlasts the leadership",
  "withdrawn while waiting",
  "no state",
  "a damaged file",
);

class Leader {
  clock = new ManualClock(1_000_000);
  applied = 10;
  log = { base: { index: 5 } };
  /** For each follower that waits for the end of its transfer: the index that it needs. */
  waiting = new Map();
  /** The running transfers. A follower answers when the test lets it. */
  transfers = new Map();
  failures = [];
  isCopying = false;
  isHealthy = false;

  constructor(run) {
    const { clock, log } = this;
    this.transfersMax = run.between(1, 2);
    const store = { latest: null, isWriting: false, write: GroupSnapshots.prototype.write };
    store.begin = async (meta) => {
      assert.ok(!store.isWriting, "two snapshots are written at once");
      store.isWriting = true;
      const commit = async () => {
        await clock.sleep(20);
        situations.reach("a copy is too old when it is complete", meta.index < log.base.index);
        const isDamaged = !this.isHealthy && run.isLikely(0.2);
        const sum = async () => {
          situations.reach("a damaged file", isDamaged);
          if (isDamaged) throw Object.assign(new Error("damaged"), { code: "SNAPSHOT_CORRUPT" });
          return { bytes: 0, crc32: 0 };
        };
        Object.assign(store, { isWriting: false, latest: { meta, sum, read: async function* () {} } });
        this.isCopying = false;
      };
      return { commit };
    };
    const channel = {
      receive: (receiver) => Object.assign(this, { receiver }),
      send: (to, { body }) => this.onChunk(to, body.value),
      [Symbol.dispose]() {},
    };
    const fail = (error) => this.failures.push(error);
    this.snapshots = new Snapshots(
      {
        host: { id: "a", clock, fail, reach() {}, transport: { open: () => channel } },
        ...{ epoch: 1, protocol: { name: "raft" }, options: { group: "g" }, durable: { snapshots: store } },
        limits: { snapshotTransfersMax: this.transfersMax, snapshotBytesPerSecond: 1e9 },
      },
      {
        core: { inspection: { term: 1, leader: "a", log }, transferred: (...args) => this.onEnd(...args) },
        ...{ touch() {}, served() {}, failed: fail, repair: () => ({ isActive: false }) },
        latest: () => ({ index: this.applied }),
        capture: async () => {
          assert.ok(!this.isCopying, "two copies are made at once");
          this.isCopying = true;
          await clock.sleep(10);
          this.isCopying = this.isHealthy || run.isLikely(0.8);
          situations.reach("no state", !this.isCopying);
          return this.isCopying ? { meta: { index: this.applied }, chunks: [] } : null;
        },
      },
    );
  }

  onChunk(to, chunk) {
    this.transfers.set(to, chunk);
    if (this.transfers.size > this.transfersMax) this.failures.push("too many transfers");
    if (!(chunk.meta.index >= this.waiting.get(to)?.floor))
      this.failures.push(`${to} gets a useless snapshot`);
    situations.reach("all transfers in use", this.waiting.size > this.transfers.size && !this.isCopying);
  }

  onEnd(to, index) {
    const { installed = null } = this.waiting.get(to) ?? {};
    if (index !== installed) this.failures.push(`${to} has ${installed}, but the core is told ${index}`);
    this.waiting.delete(to);
  }

  ask(to, isRepair) {
    if (this.waiting.has(to)) return;
    situations.reach("a request during a copy", this.isCopying);
    this.waiting.set(to, { floor: isRepair ? this.applied : this.log.base.index, isRepair });
    if (isRepair) this.snapshots.offer(to, this.applied);
    else this.snapshots.send(to, to !== "witness");
  }

  answer(to) {
    const chunk = this.transfers.get(to);
    if (!this.transfers.delete(to)) return;
    this.waiting.get(to).installed = chunk.meta.index;
    this.receiver(to, { body: { $case: "ack", value: { transfer: chunk.transfer, done: true } } });
  }

  /** Only the transfers for repairs go on. */
  async stepDown() {
    const repairs = [...this.transfers.keys()].filter((to) => this.waiting.get(to).isRepair);
    situations.reach("a repair outlasts the leadership", repairs.length > 0);
    this.snapshots.stopSending();
    for (const [to, { isRepair }] of this.waiting)
      if (!isRepair) for (const map of [this.waiting, this.transfers]) map.delete(to);
    await this.clock.pass(0);
    for (const to of repairs) assert.ok(this.waiting.has(to), "a repair was stopped");
    // A member repeats its request for a repair.
    for (const [to, { floor }] of this.waiting) this.snapshots.offer(to, floor);
  }

  async withdraw() {
    situations.reach("withdrawn while waiting", this.waiting.size > this.transfers.size);
    this.snapshots.withdraw();
    this.transfers.clear();
    await this.clock.pass(0);
    assert.deepEqual([...this.waiting.keys()], [], "the core is not told of a withdrawn transfer");
  }
}

test("each transfer ends and is reported, within the limit of transfers and with a snapshot that is new enough", async (t) => {
  const followers = ["b", "c", "d", "witness"];
  await forEachSeed(25, async (run) => {
    const leader = new Leader(run);
    const { clock } = leader;
    const steps = [
      ...Array(3).fill((to) => leader.ask(to, to !== "witness" && run.isLikely(0.4))),
      ...Array(2).fill((to) => leader.answer(to)),
      () => {
        leader.applied += 5;
        if (run.isLikely(0.5)) leader.log.base = { index: leader.applied };
      },
      () => run.isLikely(0.5) && (run.isLikely(0.5) ? leader.stepDown() : leader.withdraw()),
    ];
    for (let step = 0; step < 40; step++) {
      await run.pick(steps)(run.pick(followers));
      await clock.pass(run.pick([0, 0, 15]));
    }
    leader.isHealthy = true;
    for (let round = 0; round < 6; round++) {
      for (const to of followers) leader.answer(to);
      await clock.pass(150);
    }
    assert.deepEqual([leader.failures, [...leader.waiting.keys()], clock.alarms.size], [[], [], 0]);
    await leader.snapshots.close();
  });
  t.deepEqual(situations.missed, []);
});
