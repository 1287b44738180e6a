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
async function member({ leader = "a", repair, holds, disk = memoryDisk(), history, isWitness } = {}) {
  const [clock, done, self] = [new ManualClock(1_000_000), [], {}];
  const channel = {
    receive: (receiver) => Object.assign(self, { receiver }),
    send(_to, { body, ...rest }) {
      self.sent = rest;
      if (body?.$case === "chunk") self.chunk = body.value;
      if (body?.$case !== "ack") return;
      const { refused, done: isDone, offset } = body.value;
      done.push(refused ? "refused" : isDone ? "done" : `has ${offset}`);
    },
    [Symbol.dispose]() {},
  };
  const fail = (error) => done.push(`failed: ${error.message}`);
  const warnings = [];
  const warn = (text) => warnings.push(text);
  const reach = (place) => self.onReach?.(place);
  const host = { id: "m", clock, disk, fail, warn, reach, transport: { open: () => channel } };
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
    history,
    acceptsSnapshot:
      history &&
      (({ groupId, hasState }) =>
        hasState !== !!isWitness && (groupId ?? history.groupId) === (history.groupId ?? groupId)),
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
      ...{ core, touch() {}, served() {}, failed: fail, latest: () => self.position ?? null, isWitness },
      reported: (_from, report) => Object.assign(self, { report }),
      requested: (from, index) => snapshots.offer(from, index),
      repair: () => ({
        isActive: !!repair,
        wants: () => repair === "wants",
        received: () => repair && done.push("repairs"),
      }),
    },
  );
  /** Delivers the bytes from `offset` to `end`. */
  const receive = (from, index, { transfer = 1, offset = 0, end = data.length, ...origin } = {}) => {
    const sum = { bytes: data.length, crc32: crc32(data) };
    const part = { offset, data: data.subarray(offset, end), last: end === data.length };
    self.receiver(from, {
      ...origin,
      body: { $case: "chunk", value: { meta: metaAt(index), sum, transfer, ...part } },
    });
    return clock.pass(0);
  };
  const files = () => disk.list("raft/g/snapshots");
  return Object.assign(self, { clock, done, store, snapshots, receive, files, disk, warnings });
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

test("an unfit snapshot is refused before anything is stored, also in a repair, with one warning", async (t) => {
  for (const [options, origin, warning] of [
    [{}, { groupId: 3, hasState: true }, /different histories/],
    [{ repair: "wants" }, { groupId: 3, hasState: true }, /different histories/],
    [{}, { groupId: 2, hasState: false }, /remove and then addVoter/],
    [{ isWitness: true }, { groupId: 2, hasState: true }, /remove and then addWitness/],
  ]) {
    const { receive, done, store, warnings } = await member({ history: { groupId: 2 }, ...options });
    for (const transfer of [1, 2]) await receive("a", 6, { ...origin, transfer, end: 2 });
    t.deepEqual([done.join(), store.isWriting, warnings.length], ["refused,refused", false, 1]);
    t.regex(warnings[0], warning);
    await receive("a", 6);
    t.is(done.at(-1), "done", "a log without a history names no origin");
  }
});

test("a member that learns its history while a snapshot ends keeps no snapshot of another one", async (t) => {
  for (const place of ["raft:before-snapshot-write", "raft:after-snapshot-commit"]) {
    const [history, places] = [{}, []];
    const m = await member({ history });
    m.onReach = (reached) => {
      places.push(reached);
      if (reached === place) history.groupId = 2;
    };
    await m.receive("a", 6, { groupId: 3 });
    t.deepEqual([m.done.join(), m.store.latest, await m.files()], ["refused", null, []]);
    t.is(places.includes("raft:after-snapshot-commit"), place.endsWith("commit"));
  }
});

test("a transfer is continued only with the same snapshot of the same history", async (t) => {
  const { receive, done, store, clock } = await member({ history: {} });
  await receive("a", 6, { groupId: 2, end: 2 });
  await receive("b", 6, { groupId: 3, end: 0 });
  await receive("b", 6, { groupId: 3, end: 2, transfer: 9 });
  // A sender with an emptied folder repeats its numbers.
  await receive("b", 7, { groupId: 3, end: 0, transfer: 9 });
  await clock.pass(10_000);
  await receive("b", 8, { groupId: 3, transfer: 1 });
  t.deepEqual([done.join(), store.latest?.meta.index], ["has 2,has 0,has 2,has 0,installed,done", 8]);
});

test("digests and requests for a repair count only within one history, and a witness serves no repair", async (t) => {
  const history = { groupId: 2, firstMembers: "a, b; recovered in term 9" };
  for (const [options, origin, counts, serves] of [
    [{}, history, true, true],
    [{}, {}, true, true],
    [{}, { groupId: 3 }, false, false],
    [{}, { groupId: 2, firstMembers: "a, b" }, false, false],
    [{}, { groupId: 2, firstMembers: "a, b; recovered in term 10" }, false, false],
    [{ isWitness: true }, history, true, false],
  ]) {
    const m = await member({ history, ...options });
    await m.snapshots.take(metaAt(5), [data]);
    const value = { version: 4, digest: {} };
    m.receiver("b", { ...origin, body: { $case: "machine", value } });
    t.deepEqual([m.report.version, !!m.report.digest], [4, counts]);
    m.receiver("b", { ...origin, requested: 5 });
    await m.clock.pass(0);
    t.is(m.chunk !== undefined, serves);
    if (serves) t.like(m.sent, { ...history, hasState: true });
    for (const send of [() => m.snapshots.request("b", 5), () => m.snapshots.report("b", value)]) {
      send();
      t.like(m.sent, history);
    }
    await m.snapshots.close();
  }
});

test("a transfer to a witness ends at once when the node returns as a full member", async (t) => {
  const m = await member({ leader: "m", history: {} });
  m.position = metaAt(5);
  m.snapshots.send("b", false);
  await m.clock.pass(0);
  t.like(m.sent, { hasState: false });
  m.snapshots.send("b", true);
  await m.clock.pass(0);
  t.deepEqual(m.done, ["sent null"]);
  await m.snapshots.close();
});
