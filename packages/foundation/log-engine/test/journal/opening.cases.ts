// What a member does with the data that it finds when it opens.
import { memoryDisk, openJournal } from "@coterie/storage";
import { ManualClock } from "@coterie/test-support";
import test from "ava";
import * as errors from "../../src/errors.ts";
import { Configuration, hastenFirstElection, Log, readmitVoters } from "../../src/index.ts";
import { inStoredGroup } from "../../src/internal.ts";
import { RefusedState } from "../../src/journal/refused-state.ts";
import { RequiredVersion } from "../../src/journal/required-version.ts";
import { openOnDisk } from "../../src/journal/state-on-disk.ts";
import { damage, Group, protocol, Text } from "../support/hand-group.ts";

const membersOf = (voters, more = {}) => ({
  voters: [...voters].map((id) => ({ id, address: "", witness: id === "w" })),
  outgoing: [],
  learners: [],
  ...more,
});
const entryOf = (index, configuration) => ({
  ...{ index, term: 1, time: 0, kind: 2, origin: "", id: 0 },
  data: Configuration.encode(configuration).finish(),
});

/** Opens a state on disk whose log has the entries after `base` up to 9. Returns what has happened. */
async function opening({ at, term = 1, base = 0, marked, snapshot, voters = "ab", later, ...rest }) {
  const { canClear = true, trustsMembers = true, restoring, refusedAt } = rest;
  const disk = memoryDisk();
  if (refusedAt) await (await RefusedState.read(disk, "g")).record({ index: refusedAt, term: 1 }, 0);
  const done = [];
  const log = new Log({ index: base, term: base && 1, time: 0 }, errors);
  for (let index = base + 1; index <= 9; index++) log.appendStored({ index, term: 1, time: 0 }, 1);
  const replica = {
    canClear,
    open: async () => (at instanceof Error ? Promise.reject(at) : at ? { index: at, term, time: 0 } : null),
    clear: async () => done.push("cleared"),
    restore: async () => (restoring ? Promise.reject(restoring) : done.push("restored")),
  };
  const host = {
    id: "a",
    clock: new ManualClock(1_000_000),
    health: { damaged() {}, repaired: () => done.push("reported") },
  };
  const configurations = later ? [entryOf(1, membersOf("a")), entryOf(2, later)] : [];
  try {
    const { applied, unusable } = await openOnDisk(host, { errors, trustsMembers }, "g", replica, {
      refused: await RefusedState.read(disk, "g"),
      journal: { marked: marked && { index: marked } },
      snapshots: { latest: snapshot ? { meta: { index: snapshot, term: 1, time: 0 }, read() {} } : null },
      recovered: { log, snapshot: log.base, configuration: membersOf(voters), configurations },
    });
    return [...done, `${unusable ? "unusable " : ""}at ${applied.index}`].join(", ");
  } catch (error) {
    return [...done, error.name].join(", ");
  }
}

test("a state on disk is used, rebuilt or kept for the operator, depending on the log", async (t) => {
  const b = [{ id: "b", address: "" }];
  for (const [found, expected] of [
    [{}, "at 0"],
    [{ at: 9, base: 4, marked: 9, snapshot: 5 }, "at 9"],
    [{ at: 4, base: 4, marked: 5 }, "reported, at 4"],
    // A crash has interrupted a restore, or files are missing.
    [{ base: 4, snapshot: 4 }, "restored, at 4"],
    [{ at: 3, base: 4, snapshot: 3 }, "unusable at 4"],
    [{ at: 3, base: 4, snapshot: 4, restoring: damage() }, "unusable at 4"],
    [{ at: 3, base: 4, snapshot: 4, restoring: damage(), voters: "a" }, "StateCorruptError"],
    [{ at: 3, base: 4, snapshot: 4, restoring: new RangeError() }, "RangeError"],
    [{ at: 3, base: 4, trustsMembers: false }, "GroupStateError"],
    // The state may be the only copy of lost entries.
    [{ at: 10, snapshot: 5 }, "unusable at 0"],
    [{ at: 5, term: 2, snapshot: 5 }, "unusable at 0"],
    [{ at: 4, term: 2, base: 4, snapshot: 5 }, "unusable at 4"],
    [{ at: 10, voters: "a" }, "GroupStateError"],
    [{ at: 10, voters: "aw" }, "GroupStateError"],
    [{ at: 10, later: membersOf("a") }, "GroupStateError"],
    [{ at: 10, voters: "a", later: membersOf("a", { learners: b }) }, "unusable at 0"],
    [{ at: 10, voters: "a", later: membersOf("a", { outgoing: b }) }, "unusable at 0"],
    [{ at: 10, voters: "" }, "cleared, reported, at 0"],
    [{ at: 10, voters: "", canClear: false }, "unusable at 0"],
    // An earlier start has refused a state, and the log has passed it since.
    [{ at: 5, refusedAt: 5 }, "unusable at 0"],
    [{ at: 5, refusedAt: 5, snapshot: 7 }, "restored, at 7"],
    [{ at: 5, refusedAt: 5, voters: "a" }, "cleared, reported, at 0"],
    [{ at: 5, refusedAt: 5, voters: "a", canClear: false }, "GroupStateError"],
    // A release that leaves the record has repaired the state.
    [{ at: 6, refusedAt: 5, voters: "a" }, "at 6"],
    [{ at: 5, refusedAt: 5, voters: "a", marked: 3 }, "at 5"],
    // The state is damaged.
    [{ at: damage() }, "cleared, reported, at 0"],
    [{ at: damage(), snapshot: 5 }, "restored, reported, at 5"],
    [{ at: damage(), base: 4 }, "unusable at 4"],
    [{ at: damage(), base: 4, voters: "a" }, "StateCorruptError"],
    [{ at: damage(), canClear: false }, "Error"],
    [{ at: new RangeError() }, "RangeError"],
  ])
    t.is(await opening(found), expected, JSON.stringify(found));
});

test("a member whose state on disk is lost takes no call before it has another member's state", async (t) => {
  const group = await Group.of("abc", { isOnDisk: true, snapshotEntries: 2 });
  await group.write("xyz");
  await group.result(group.b.node.close());
  group.b.machine.stored = { text: "", records: new Map() };
  await group.restart(group.b);
  t.is(await group.result(group.b.node.read(null, { consistency: "stale" })), "xyz");
  await group.agree("xyz");
});

test("a member refuses data that does not fit its options, leaves nothing open, and loses nothing", async (t) => {
  const group = await Group.of("a", { isOnDisk: true, snapshotEntries: 2 });
  const { a } = group;
  await group.write("xyZ");
  const older = Object.assign(Object.create(a.machine), { version: 0 });
  for (const [options, message] of [
    [{ stateMachine: older }, /has data of version 1/],
    [{ stateMachine: new Text() }, /is in a state machine on disk/],
    [{ stateMachine: undefined }, /stateMachine must be/],
    [{ witness: "a" }, /belongs to a full member/],
    [{ protocol: { name: "paxos" } }, /was written by raft/],
    [{ group: "a/b" }, /group must be/],
    [{ sessions: { answersMax: 0 } }, /sessions.answersMax/],
    [{ sessions: { sessionsMax: Number.NaN } }, /sessions.sessionsMax/],
    [{ snapshotBytesPerSecond: 65_535 }, /snapshotBytesPerSecond/],
  ]) {
    await t.throwsAsync(group.restart(a, options), { message });
    await group.close();
  }
  await group.result(a.node.close());
  a.machine.faults.open = new RangeError("bug");
  await t.throwsAsync(group.restart(a), { message: "bug" });
  await group.close();
  await group.restart(a, { voters: ["a", "b"], commitQuorum: 2 });
  t.regex(a.host.said.join(), /has voters a, and keeps them/);
  await group.restart(a, { voters: [] });
  t.deepEqual(a.host.said, []);
  await group.agree("xyZ");
});

test("a member that was added as a witness stays one, and a full member stays full", async (t) => {
  for (const [first, second] of [
    ["a", undefined],
    [undefined, "a"],
  ]) {
    const group = await Group.of("a", { voters: [], witness: first });
    await t.throwsAsync(group.restart(group.a, { witness: second }), {
      message: /belongs to a (witness|full)/,
    });
  }
});

test("an older state machine refuses a newer snapshot, even if the note of the version is lost", async (t) => {
  const group = await Group.of("a", { snapshotEntries: 1 });
  await group.write("X");
  await group.a.host.disk.remove("raft/g/needs-version-1");
  group.a.machine.version = 0;
  await t.throwsAsync(group.restart(group.a), { name: "NewerDataError" });
  group.a.machine.readsVersion = 1;
  await group.restart(group.a);
  t.is(group.a.node.status().requiredVersion, 1);
});

test("a state on disk is stored only after the note of its version, and a failed note stops the member", async (t) => {
  for (const fails of [false, true]) {
    const group = await Group.of("a", { isOnDisk: true });
    const { host, machine, node } = group.a;
    const [{ syncFolder }, events] = [host.disk, []];
    host.disk.syncFolder = async (folder) => {
      await group.clock.sleep(5);
      if (fails) throw new Error("no disk");
      events.push("note");
      return syncFolder.call(host.disk, folder);
    };
    machine.versionOf = () => 1;
    machine.enter = (method) => method === "store" && events.push(method);
    node.propose("x").catch(() => {});
    await group.clock.pass(200);
    t.deepEqual([events, host.failed.aborted], [fails ? [] : ["note", "store"], fails]);
  }
});

test("the highest required version counts, and a failed note does not keep later ones from being written", async (t) => {
  const said = [];
  const host = { disk: memoryDisk(), warn: (text) => said.push(text) };
  const required = await RequiredVersion.read(host, "g");
  host.disk.createFolder = () => Promise.reject(new Error("no disk"));
  required.raise(1);
  await required.close();
  delete host.disk.createFolder;
  for (const version of [9, 10, 2]) required.raise(version);
  await required.close();
  t.deepEqual([required.version, (await RequiredVersion.read(host, "g")).version, said.length], [10, 10, 1]);
});

test("a tool reads a stopped member's snapshot, log and latest members, and appends to its journal", async (t) => {
  const group = await Group.of("a", { snapshotEntries: 2 });
  await group.write("xyz");
  await group.close();
  const within = (name, decide, { host } = group.a) =>
    inStoredGroup(host.disk, protocol, name, openJournal, decide);
  const summary = async ({ recovered, members }) =>
    `${recovered.snapshot.index} ${recovered.log.lastIndex} ${members.voters.map(({ id }) => id)}`;
  t.is(await within("g", summary), "2 3 a");
  const entries = [entryOf(4, membersOf("ab")), entryOf(5, membersOf("bc"))];
  await within("g", ({ append }) => append(entries.map((value) => ({ record: { $case: "entry", value } }))));
  t.is(await within("g", summary), "2 5 b,c");
  await t.throwsAsync(within("other", summary), { message: /does not contain the name of its group/ });
  const { w } = await Group.of("w", { witness: "w" });
  await t.throwsAsync(within("g", summary, w), { message: /belongs to a witness/ });
});

test("a lone survivor adds the missing voters as learners, once its state is complete", async (t) => {
  const alone = { voters: ["a"], learners: ["l", "b"], membersIndex: 7 };
  for (const [before, after, failure, expected] of [
    [alone, alone, undefined, ["a l,b,c 7", "warning"]],
    [{ voters: ["a", "b"] }, alone, undefined, []],
    [alone, { ...alone, voters: ["a", "x"] }, undefined, []],
    [alone, { ...alone, learners: ["b", "c"] }, undefined, []],
    [alone, alone, new errors.StoppedError(false), []],
    [alone, alone, new Error("refused"), ["warning"]],
  ]) {
    const done = [];
    let isComplete = false;
    const member = {
      status: () => (isComplete ? after : before),
      async barrier({ timeoutMs }) {
        await null;
        isComplete = timeoutMs === Number.POSITIVE_INFINITY;
      },
      changeMembers: async ({ voters, learners, expect }) =>
        failure ? Promise.reject(failure) : done.push(`${voters} ${learners} ${expect}`),
    };
    const host = { id: "a", warn: () => done.push("warning") };
    await readmitVoters(host, member, () => (isComplete ? ["a", "b", "c"] : []));
    t.deepEqual(done, expected);
  }
});

test("only the lowest voter of a new group campaigns early, until there is a term, for three seconds at most", async (t) => {
  for (const [id, term, interrupt, expected] of [
    ["a", 0, () => {}, 78],
    ["a", 0, (status) => status.term++, 6],
    ["a", 0, (_, stop) => stop(), 6],
    ["a", 1, () => {}, 0],
    ["b", 0, () => {}, 0],
  ]) {
    const [clock, status] = [new ManualClock(1_000_000), { term, voters: ["b", "a"] }];
    let campaigns = 0;
    const stop = hastenFirstElection({ id, clock }, { status: () => status, campaign: () => campaigns++ });
    await clock.pass(100);
    interrupt(status, stop);
    await clock.pass(4_000);
    t.deepEqual([campaigns, clock.alarms.size], [expected, 0]);
  }
});

test("a member that restarts knows the size of its snapshot, and writes the next one in proportion", async (t) => {
  const group = await Group.of("a", { snapshotBytes: 1_000 });
  const indexAfter = async (bytes) => {
    await group.write(["x".repeat(bytes)]);
    return group.a.node.status().snapshotIndex;
  };
  t.is(await indexAfter(10_000), 1);
  await group.restart(group.a);
  t.deepEqual([await indexAfter(9_000), await indexAfter(1_000)], [1, 3]);
});
