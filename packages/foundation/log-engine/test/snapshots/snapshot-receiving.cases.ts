// Which snapshots a member accepts, and what a sender does if they are refused.
import { crc32 } from "node:zlib";
import { memoryDisk } from "@coterie/storage";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import { Snapshots } from "../../src/snapshots/exchange.ts";
import { GroupSnapshots } from "../../src/snapshots/group-snapshots.ts";

const data = Buffer.from("state");
const metaAt = (index) => ({ index, term: 1, time: 0, configurationIndex: 0 });

/** Member `m`, whose log is committed up to 5. `done` lists what it does. */
async function member({ leader = "a", repair, holds, disk = memoryDisk() } = {}) {
  const [clock, done, self] = [new ManualClock(1_000_000), [], {}];
  const channel = {
    receive: (receiver) => Object.assign(self, { receiver }),
    send(_to, { body }) {
      if (body?.$case === "chunk") self.chunk = body.value;
      if (body?.$case !== "ack") return;
      const { refused, done: isDone, offset } = body.value;
      done.push(refused ? "refused" : isDone ? "done" : `has ${offset}`);
    },
    [Symbol.dispose]() {},
  };
  const fail = (error) => done.push(`failed: ${error.message}`);
  const host = { id: "m", clock, disk, fail, reach() {}, transport: { open: () => channel } };
  const store = await GroupSnapshots.open(host, { name: "raft" }, "g", false);
  const judged = [];
  const core = {
    inspection: { term: 1, leader, commitIndex: 5, log: { base: { index: 0 } } },
    judge:
      holds &&
      (() => ({
        add: (bytes) => judged.push(Buffer.from(bytes)),
        holds: async () => holds(judged.join("")),
      })),
    install: () => done.push("installed"),
    transferred: (_to, index) => done.push(`sent ${index}`),
  };
  const snapshots = new Snapshots(
    {
      ...{
        host,
        epoch: 1,
        protocol: { name: "raft" },
        options: { group: "g" },
        durable: { snapshots: store },
      },
      limits: { snapshotTransfersMax: 2, snapshotBytesPerSecond: 1e9 },
    },
    {
      ...{ core, touch() {}, served() {}, failed: fail, latest: () => null },
      repair: {
        isActive: !!repair,
        wants: () => repair === "wants",
        received: () => repair && done.push("repairs"),
      },
    },
  );
  /** Delivers the bytes from `offset` to `end`. */
  const receive = (from, index, { transfer = 1, offset = 0, end = data.length } = {}) => {
    const sum = { bytes: data.length, crc32: crc32(data) };
    const part = { offset, data: data.subarray(offset, end), last: end === data.length };
    self.receiver(from, { body: { $case: "chunk", value: { meta: metaAt(index), sum, transfer, ...part } } });
    return clock.pass(0);
  };
  const files = () => disk.list("raft/g/snapshots");
  return Object.assign(self, { clock, done, store, snapshots, receive, files, disk });
}

test("a snapshot replaces the log, serves a repair, waits or is skipped, depending on its sender and index", async (t) => {
  for (const [options, from, index, expected] of [
    [{}, "a", 6, "installed,done"],
    [{}, "b", 6, "installed,done"],
    [{}, "a", 5, "done"],
    [{ isAsked: true }, "b", 6, "done"],
    [{ isAsked: true }, "a", 6, "installed,done"],
    [{ repair: "wants" }, "b", 5, "repairs,done"],
    [{ repair: "wants" }, "b", 6, "installed,repairs,done"],
    [{ repair: "wants", leader: "m" }, "b", 5, "repairs,done"],
    [{ repair: "wants", leader: "m" }, "b", 6, ""],
    [{ holds: (text) => text === "state" }, "a", 6, "installed,done"],
    [{ holds: () => false }, "a", 6, "refused"],
  ]) {
    const { snapshots, receive, done, store, files } = await member(options);
    if (options.isAsked) snapshots.request(from, 1);
    await receive(from, index);
    t.deepEqual([done.join(), store.isWriting], [expected, false], JSON.stringify([options, from, index]));
    t.is((await files()).length, /installed|repairs/.test(expected) ? 1 : 0);
  }
});

test("late chunks of an abandoned transfer do not disturb the next one, and a close removes a draft", async (t) => {
  const { receive, done, snapshots, files } = await member();
  await receive("a", 7, { transfer: 2, end: 2 });
  await receive("a", 6, { transfer: 1 });
  await receive("b", 5, { transfer: 2 });
  await receive("a", 7, { transfer: 2, offset: 3 });
  await receive("a", 7, { transfer: 2, offset: 2 });
  t.is(done.join(), "has 2,done,has 2,installed,done");
  await receive("a", 8, { transfer: 3, end: 2 });
  await snapshots.close();
  t.is((await files()).length, 1);
});

test("a member writes one snapshot at a time, and the next one after a failure or a stale transfer", async (t) => {
  const { receive, done, snapshots, store, clock, disk } = await member();
  const own = async function* () {
    yield data;
    await clock.sleep(10);
    throw new RangeError();
  };
  const taking = t.throwsAsync(snapshots.take(metaAt(5), own()), { name: "RangeError" });
  await receive("a", 7);
  await clock.pass(10);
  await taking;
  disk.open = () => Promise.reject(new Error("no disk"));
  await receive("a", 7);
  delete disk.open;
  await receive("a", 7, { end: 2 });
  t.is(done.join(), "failed: no disk,has 2");
  await clock.pass(10_000);
  snapshots.abandonStale();
  await clock.pass(0);
  t.deepEqual([store.isWriting, store.latest], [false, null]);
});

test("a member that closes gives up its own snapshot, and waits until it has stopped writing", async (t) => {
  const { snapshots, clock, files } = await member();
  const slow = async function* () {
    for (;;) yield await clock.sleep(10).then(() => data);
  };
  const taking = t.throwsAsync(snapshots.take(metaAt(5), slow()), { name: "StoppedError" });
  await clock.pass(15);
  const left = snapshots.close().then(files);
  await clock.pass(5);
  await taking;
  t.deepEqual(await left, []);
});

test("a copy is deleted only when the state is durable up to it and no member receives it", async (t) => {
  const { snapshots, store, clock } = await member();
  await snapshots.take(metaAt(5), [data]);
  await snapshots.dropCopies(4);
  snapshots.send("b", true);
  await snapshots.dropCopies(5);
  t.not(store.latest, null);
  snapshots.stopSending();
  await clock.pass(0);
  await snapshots.dropCopies(5);
  t.is(store.latest, null);
});

test("a snapshot of an earlier process has its checksum, and is read from any offset", async (t) => {
  const { snapshots, disk } = await member();
  const body = Buffer.alloc(270_000, "abcdefg");
  await snapshots.take(metaAt(5), [body]);
  const { latest } = (await member({ disk })).store;
  t.like(await latest.sum(), { bytes: body.length, crc32: crc32(body) });
  for (const offset of [1, 262_144, 262_145])
    t.true(Buffer.concat(await Array.fromAsync(latest.read(offset))).equals(body.subarray(offset)));
});

test.serial("a sender waits longer after each refusal, and warns once", async (t) => {
  const [{ emitWarning }, warnings] = [process, []];
  process.emitWarning = (text) => warnings.push(text);
  t.teardown(() => Object.assign(process, { emitWarning }));
  const sender = await member({ leader: "m" });
  const { snapshots, clock, done } = sender;
  await snapshots.take(metaAt(5), [data]);
  for (const pauseMs of [1_000, 2_000, 4_000, 0, 1_000]) {
    snapshots.send("b", true);
    await clock.pass(0);
    const value = { transfer: sender.chunk.transfer, refused: pauseMs > 0, done: pauseMs === 0 };
    sender.receiver("b", { body: { $case: "ack", value } });
    if (pauseMs > 0) await clock.pass(pauseMs - 1);
    t.deepEqual(done, []);
    await clock.pass(1);
    t.deepEqual(done.splice(0), [pauseMs > 0 ? "sent null" : "sent 5"]);
  }
  t.is(warnings.length, 2);
});
