import { getEventListeners } from "node:events";
import { jsonCodec } from "@coterie/host";
import { collectionSizes, World, watchTimers } from "@coterie/simulation";
import test from "ava";
import { Registers } from "../../src/contract/registers.ts";
import { Column } from "../../src/core/column.ts";
import { Resident } from "../../src/core/resident.ts";
import * as errors from "../../src/errors.ts";
import { followLog, openFollowed } from "../../src/index.ts";
import { destroyLog, openGroups } from "../../src/internal.ts";
import { SnapshotReceiver } from "../../src/snapshots/receiver.ts";
import { createFixedLeaderLog } from "../../src/testing/test-log.ts";

const put = { key: "x", value: 1 };
const codeOf = (call) =>
  call.then(
    () => "done",
    (error) => error.code ?? error.name,
  );

/** Runs a program on `n1` in virtual time, and returns its result. */
async function run(program) {
  const world = new World({ seed: "leftovers", nodes: 2, start: () => ({}) });
  await world.runFor(1);
  const host = world.host("n1");
  const sleep = (ms) => new Promise((resolve) => host.clock.wake(host.clock.now() + ms, resolve));
  let ended = null;
  world.on("n1", () => {
    const running = program({ host, other: world.host("n2"), world, sleep });
    void codeOf(running).then(() => {
      ended = running;
    });
  });
  if (!(await world.until(() => ended !== null, 60_000))) throw new Error("it has not ended");
  return ended;
}

const optionsOf = (voters) => ({
  group: "g",
  voters,
  stateMachine: new Registers(),
  commandBytesMax: 1_000,
  journalSegmentBytes: 1,
});
const sizesOf = (node, host, pattern) =>
  Object.entries(collectionSizes(node, [host, host.clock, host.disk, host.transport])).filter(([name]) =>
    pattern.test(name),
  );

test("a member stores nothing about calls that have timed out, and stops its timers when it closes", async (t) => {
  const left = await run(async ({ other: host, sleep }) => {
    const timers = watchTimers(host.clock);
    // The leader never starts.
    const log = await createFixedLeaderLog(host, optionsOf(["n1", "n2"]));
    for (let i = 0; i < 5; i++)
      if ((await codeOf(log.read("x", { timeoutMs: 5 }))) === "done")
        throw new Error("the read has succeeded");
    const readers = sizesOf(log, host, /^(Readers|Waiting)\./);
    await log[Symbol.asyncDispose]();
    await sleep(500);
    return { readers, timers: timers.size, listeners: getEventListeners(host.failed, "abort").length };
  });
  t.deepEqual(left, { readers: [], timers: 0, listeners: 0 });
});

test("members and followers store nothing about finished calls, and can be opened again on their hosts", async (t) => {
  const left = await run(async ({ host, other, sleep }) => {
    const timers = watchTimers(other.clock);
    const left = [];
    for (let round = 0; round < 2; round++) {
      const follower = followLog(other, { group: "g", members: ["n1"], stateMachine: new Registers() });
      for (let i = 0; i < 3; i++) await codeOf(follower.read("x", { consistency: "stale", timeoutMs: 5 }));
      left.push(...sizesOf(follower, other, /^Follower\./));
      const { log, followers } = await openFollowed(host, createFixedLeaderLog, optionsOf(["n1"]));
      await follower.propose(put);
      await follower.read("x");
      left.push(...sizesOf(log, host, /^(Readers|Applier)\./));
      await follower[Symbol.asyncDispose]();
      followers[Symbol.dispose]();
      await log[Symbol.asyncDispose]();
      await sleep(100);
      left.push(...timers);
    }
    return left;
  });
  t.deepEqual(left, []);
});

test("a destroyed log has no files, and keeps its new data after it was created again", async (t) => {
  const seen = await run(async ({ host }) => {
    const use = async (act) => {
      await using log = await createFixedLeaderLog(host, optionsOf(["n1"]));
      return await act(log);
    };
    await use((log) => log.propose(put));
    const filesOf = async () => (await host.disk.list("fixed-leader/g/journal")).length;
    const hadFiles = (await filesOf()) > 0;
    await destroyLog(host.disk, "fixed-leader/g", 1);
    const files = await filesOf();
    await use((log) => log.propose({ key: "y", value: 2 }));
    return [hadFiles, files, await use(async (log) => [await log.read("x"), await log.read("y")])];
  });
  t.deepEqual(seen, [true, 0, [null, 2]]);
});

/** Groups whose members only hold their share of the journal. */
const groupsParts = {
  protocol: { name: "idle", errors },
  messages: jsonCodec(),
  weigh: () => 1,
  heartbeatIntervalMs: 100,
  electionTimeoutMs: 1_000,
  commandBytesMax: 1_000,
  journalSegmentBytes: 1_048_576,
  journalBytesMax: 16_777_216,
  onUnknownGroup() {},
  async start(host, _group, { fails }, open) {
    if (fails) throw new RangeError("it does not start");
    const journal = await open(host.disk, { replay() {} });
    return {
      inspect: () => ({ id: host.id, leader: null }),
      onPeers: (listener) => listener(["n2"]),
      peerChanged() {},
      [Symbol.asyncDispose]: () => journal[Symbol.asyncDispose](),
    };
  },
};

test("a group can be opened again after it has failed to start, was closed, or was destroyed", async (t) => {
  const seen = await run(async ({ host }) => {
    await using groups = await openGroups(host, groupsParts);
    const seen = [await codeOf(groups.open("g", { fails: true }))];
    for (const end of ["close", "destroy", "destroy"]) {
      await groups.open("g", {});
      await groups[end]("g");
      seen.push(groups.status().open + groups.status().peers.length);
    }
    return seen;
  });
  t.deepEqual(seen, ["RangeError", 0, 0, 0]);
});

test("groups that were closed, or could not read their disk, leave no channel, listener or timer", async (t) => {
  const left = await run(async ({ host, sleep }) => {
    // The host's register has a listener of its own from its first use on.
    await host.register.list("other", []);
    const before = getEventListeners(host.failed, "abort").length;
    const timers = watchTimers(host.clock);
    host.disk.list = () => Promise.reject(new RangeError("no disk"));
    const failed = await codeOf(openGroups(host, groupsParts));
    delete host.disk.list;
    for (let round = 0; round < 2; round++) {
      await using groups = await openGroups(host, groupsParts);
      await groups.open("g", {});
    }
    await sleep(10);
    return [failed === "done", timers.size, getEventListeners(host.failed, "abort").length - before];
  });
  t.deepEqual(left, [false, 0, 0]);
});

test("the lists of a log stay correct after many entries were dropped", (t) => {
  const column = new Column();
  for (let i = 0; i < 10_000; i++) column.push(i);
  column.dropFront(9_000);
  column.push(10_000);
  t.deepEqual([column.at(0), column.at(1_000)], [9_000, 10_000]);
  const resident = new Resident();
  for (const index of [1, 2, 3]) resident.push({ index });
  resident.dropFront(2);
  resident.clear();
  resident.push({ index: 9 });
  t.deepEqual([resident.length, resident.at(0)], [1, { index: 9 }]);
});

test("a member applies commands again after a pause was given up", async (t) => {
  const seen = await run(async ({ host }) => {
    await using log = await createFixedLeaderLog(host, optionsOf(["n1"]));
    const pause = log.pause();
    const copy = pause.copyAt(1_000);
    pause[Symbol.dispose]();
    log.pause()[Symbol.dispose]();
    await log.propose(put);
    return [await copy, await log.read("x")];
  });
  t.deepEqual(seen, [null, 1]);
});

test("a command that gave up while it waited for earlier commands is not remembered by its session", async (t) => {
  const left = await run(async ({ host }) => {
    const options = { ...optionsOf(["n1"]), sessions: { answersMax: 2 } };
    await using log = await createFixedLeaderLog(host, options);
    const session = await log.openSession();
    const stop = new AbortController();
    const calls = [session.propose(put), session.propose(put, { signal: stop.signal })].map(codeOf);
    stop.abort(new RangeError("stop"));
    return [await Promise.all(calls), sizesOf(session, host, /^Session\./)];
  });
  t.deepEqual(left, [["done", "RangeError"], []]);
});

test("an incomplete snapshot is deleted when it is no longer needed, or its sender is silent", async (t) => {
  let [isNeeded, now, drafts] = [true, 0, 0];
  const receiver = new SnapshotReceiver({
    channel: { send() {} },
    term: () => 1,
    now: () => now,
    isNeeded: () => isNeeded,
    async begin() {
      drafts++;
      return { async write() {}, abort: async () => void drafts-- };
    },
  });
  const chunk = {
    meta: { index: 7, term: 1 },
    sum: { bytes: 9, crc32: 0 },
    offset: 0,
    data: new Uint8Array(1),
  };
  const draftsAfter = async (promise) => {
    await promise;
    return drafts;
  };
  t.is(await draftsAfter(receiver.receive("a", { ...chunk, transfer: 1 })), 1);
  isNeeded = false;
  t.is(await draftsAfter(receiver.receive("a", { ...chunk, transfer: 1, offset: 1 })), 0);
  isNeeded = true;
  t.is(await draftsAfter(receiver.receive("a", { ...chunk, transfer: 2 })), 1);
  now = 999;
  t.is(await draftsAfter(receiver.abandonStale(1_000)), 1);
  now = 1_000;
  t.is(await draftsAfter(receiver.abandonStale(1_000)), 0);
});

test("a log that fails to start does not keep its group from being opened", async (t) => {
  const seen = await run(async ({ host }) => {
    host.disk.list = () => Promise.reject(new RangeError("no disk"));
    const failed = await codeOf(createFixedLeaderLog(host, optionsOf(["n1"])));
    delete host.disk.list;
    await using log = await createFixedLeaderLog(host, optionsOf(["n1"]));
    return [failed === "done", await log.read("x")];
  });
  t.deepEqual(seen, [false, null]);
});
