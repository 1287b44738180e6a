import { ManualClock, outcomeOf } from "@coterie/test-support";
import test from "ava";
import * as errors from "../../src/errors.ts";
import { SnapshotPolicy } from "../../src/snapshots/policy.ts";

/** A member whose entries have 10 bytes, and whose disk takes 10 ms for each operation. */
function member({ isOnDisk = false, bytes = 0, options = { snapshotEntries: 100 }, ...limits }) {
  const [clock, did] = [new ManualClock(1_000_000), []];
  const slowly = async (what) => {
    await clock.sleep(10);
    did.push(what);
  };
  const log = {
    base: { index: 0 },
    bytesBetween: (from, to) => 10 * (to - from),
    reachBack: (index, bytes) => index - bytes / 10,
  };
  const applier = { position: { index: 0 }, whenStored: (take) => take() };
  const store = { latest: null, bytes };
  const journal = { marked: null };
  journal.mark = (meta) => slowly(`mark ${meta.index}`).then(() => Object.assign(journal, { marked: meta }));
  const replica = { isOnDisk, level: 3, snapshot: () => [], trySync: () => slowly("sync").then(() => true) };
  const take = async (meta) => {
    store.isWriting = true;
    await slowly(`snapshot ${meta.index}`);
    Object.assign(store, { isWriting: false, latest: { meta } });
  };
  const policy = new SnapshotPolicy(
    {
      ...{
        host: { reach() {} },
        protocol: { errors },
        replica,
        options,
        durable: { snapshots: store, journal, required: { ensure() {} } },
      },
      limits: { snapshotEntries: 100, snapshotBytes: 1e6, trailingEntries: 2, trailingBytes: 1e6, ...limits },
    },
    {
      core: {
        inspection: { log },
        membersAt: (index) => ({ configuration: `members at ${index}`, index: 1 }),
        compact: (index) => did.push(`compact ${index}`),
      },
      snapshots: { take, abandonStale() {}, dropCopies: (index) => did.push(`drop ${index}`) },
      ...{ applier, taken() {}, failed: (error) => did.push(error.message) },
    },
  );
  /** Applies up to `index`, lets time pass, and returns what has happened. */
  const apply = async (index, ms = 100) => {
    applier.position = { index, term: 2, time: 9 };
    policy.applied();
    await clock.pass(ms);
    return did.splice(0).join(", ");
  };
  return { clock, policy, applier, replica, store, apply };
}

test("a snapshot or sync is due at exactly its limits, counted from the last one, and the log keeps its trail", async (t) => {
  for (const [settings, every, trail] of [
    [{}, 100, 2],
    [{ snapshotBytes: 200, trailingBytes: 10 }, 20, 1],
    [{ options: {}, bytes: 256 * 99 }, 100, 2],
    [{ options: {}, bytes: 256 * 150 }, 150, 2],
    [{ options: {}, bytes: 256 * 150, isOnDisk: true }, 100, 2],
    [{ bytes: 256 * 150 }, 100, 2],
    [{ snapshotBytes: 200, bytes: 300 }, 30, 2],
    [{ snapshotBytes: 200, bytes: 300, isOnDisk: true }, 20, 2],
  ]) {
    const { policy, apply } = member(settings);
    for (const index of [every, 2 * every]) {
      const durable = settings.isOnDisk ? `sync, mark ${index}, drop ${index}` : `snapshot ${index}`;
      t.deepEqual([await apply(index - 1), await apply(index)], ["", `${durable}, compact ${index - trail}`]);
      const configuration = `members at ${index}`;
      t.deepEqual(policy.latest, {
        index,
        term: 2,
        time: 9,
        configuration,
        configurationIndex: 1,
        version: 3,
      });
    }
  }
});

test("entries that are applied during a snapshot or sync are neither marked nor compacted by it", async (t) => {
  for (const afterMs of [5, 15]) {
    const { apply } = member({ isOnDisk: true });
    t.is(
      `${await apply(100, afterMs)}${await apply(250)}`.replace(/sync(, )?/, ""),
      "mark 100, drop 100, compact 98",
    );
    t.is(await apply(251), "sync, mark 251, drop 251, compact 249");
  }
  const { apply } = member({});
  t.deepEqual([await apply(100, 5), await apply(250)], ["", "snapshot 100, compact 98"]);
});

test("a sync that finds no space, fails or meets a repair marks nothing, and is tried again", async (t) => {
  const { applier, replica, apply } = member({ isOnDisk: true });
  const { trySync } = replica;
  for (const [isSuspended, sync, said] of [
    [false, () => false, ""],
    [true, () => true, ""],
    [true, () => Promise.reject(new Error("damaged")), "damaged"],
  ]) {
    replica.trySync = async () => {
      applier.isSuspended = isSuspended;
      return sync();
    };
    t.is(await apply(100), said);
    applier.isSuspended = false;
  }
  replica.trySync = trySync;
  t.is(await apply(100), "sync, mark 100, drop 100, compact 98");
});

test("a hurried snapshot waits for its index, and a damaged one is replaced once, without new entries", async (t) => {
  const { policy, apply } = member({});
  policy.hurry(5);
  t.deepEqual([await apply(4), await apply(5), await apply(6)], ["", "snapshot 5, compact 3", ""]);
  for (let i = 0; i < 2; i++) {
    policy.replaceLatest();
    t.deepEqual([await apply(6), await apply(6)], ["snapshot 6, compact 4", ""]);
  }
});

test("a state that is being replaced is not captured, and a member that closes waits for its sync", async (t) => {
  const { clock, policy, applier, store, apply } = member({ isOnDisk: true });
  store.latest = { meta: { index: 50 } };
  await apply(49);
  t.is(await policy.capture(), null);
  await apply(50);
  t.is((await policy.capture()).meta.index, 50);
  Object.assign(applier, { isSuspended: true, isRestoring: true });
  policy.release();
  t.deepEqual([await policy.capture(), await apply(200)], [null, ""]);
  Object.assign(applier, { isSuspended: false, isRestoring: false });
  policy.release();
  const closed = outcomeOf(policy.close());
  await clock.pass(15);
  t.is(closed.is, "pending");
  t.deepEqual([await apply(400), closed.is], ["sync, mark 200, drop 200", "done"]);
});

test("a member takes commands again once its state machine has declined a sync that was to make room", async (t) => {
  const { clock, policy, replica, apply } = member({ isOnDisk: true });
  await apply(50);
  replica.trySync = () => clock.sleep(10).then(() => false);
  policy.shed();
  t.true(policy.isShedding);
  await clock.pass(20);
  // The back pressure begins the next sync just before each of its checks.
  policy.applied();
  t.false(policy.isShedding);
});
