// A member repairs its state while entries, snapshots and further damage arrive at any step.
import assert from "node:assert/strict";
import { NodeHealth } from "@coterie/node-kit";
import { ManualClock, outcomeOf } from "@coterie/test-support";
import { Situations } from "@coterie/test-support/situations";
import test from "ava";
import * as errors from "../../../src/errors.ts";
import { EntryKind } from "../../../src/gen/log.ts";
import { JournalRepair } from "../../../src/journal/journal-repair.ts";
import { Applier } from "../../../src/node/applying/applier.ts";
import { Repair } from "../../../src/node/repair/repair.ts";
import { forEachSeed } from "../../support/draws.ts";

const damage = () => Object.assign(new Error("damaged"), { code: "STATE_CORRUPT" });
/** Every third entry is no command, and every second one is from this member. */
const entryAt = (index) => {
  const kind = index % 3 === 0 ? EntryKind.NOOP : EntryKind.COMMAND;
  return { index, term: 1, time: 0, kind, origin: index % 2 ? "a" : "b", id: index, data: index };
};
const entries = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => entryAt(from + i));
const commandsUpTo = (to) =>
  entries(1, to).flatMap(({ kind, index }) => (kind === EntryKind.COMMAND ? index : []));

/** A member whose state is the list of its commands. Its state is at entry 4, and the core has passed on entry 7. */
class Member {
  clock = new ManualClock(1_000_000);
  health = new NodeHealth({ clock: this.clock, warn() {} });
  log = { base: { index: 0 } };
  state = ["damaged"];
  passed = 7;
  acknowledged = 4;
  requests = [];
  /** The entries that are no commands, and that the protocol was told of. */
  told = [];
  failures = [];

  constructor({ canClear = true, sources = ["b", "c", "d"] } = {}) {
    const { clock, health, log } = this;
    const failed = (error) => this.failures.push(error);
    const replace = async (state) => {
      await clock.sleep(10);
      this.state = state;
    };
    const replica = {
      canClear,
      raise: (level) => Object.assign(this, { level }),
      step: (command) => this.state.push(command),
      store: () => clock.sleep(10),
      clear: () => replace([]),
      restore: (_, { index }) => replace(commandsUpTo(index)),
    };
    const done = () => this.repair.applied();
    this.applier = new Applier({ errors, clock, replica, applied() {}, done, failed }, entryAt(4));
    const read = async (from, to) => {
      await clock.sleep(10);
      return from <= log.base.index ? [] : entries(from, Math.min(to, from + 2));
    };
    const applied = (index) => {
      if (index < this.acknowledged || index > this.passed) failed(`entry ${index} is acknowledged`);
      this.acknowledged = index;
    };
    const membersAt = () => ({ configuration: { voters: ["a"] } });
    this.repair = new Repair(
      {
        ...{
          host: { id: "a", clock, health, transport: {}, warn() {} },
          options: { group: "g" },
          protocol: { errors },
        },
        ...{ limits: { timeoutMs: 1e6, pendingMax: 2 }, durable: { journal: { read }, snapshots: {} } },
      },
      {
        ...{ core: { inspection: { log }, applied, membersAt }, applier: this.applier, replica, failed },
        ...{ sources: () => sources, handOver() {}, touch() {}, idle: () => clock.sleep(10) },
        request: (from, index) => this.requests.push({ from, index }),
        passed: ({ index }) => this.told.push(index),
        ended: (held, proposals) => Object.assign(this, { held, proposals }),
      },
    );
  }

  begin(error = damage(), majority = undefined) {
    this.repair.begin(error, this.passed, entries(3, this.passed), majority);
  }
}

const snapshotAt = (index) => ({ meta: { ...entryAt(index), version: 2 }, read: () => [] });

test("a repair ends with the state of the skipped entries, whatever arrives during it", async (t) => {
  const situations = new Situations(
    ...["from the log", "from a snapshot", "a slice is held", "a snapshot is ahead of the log"],
    ...["damage during a rebuild", "the log is replaced during a rebuild"],
  );
  await forEachSeed(60, async ({ between, isLikely, pick }) => {
    const member = new Member({ canClear: isLikely(0.5) });
    const { clock, repair, log } = member;
    const [replaced, troubledSteps] = [new Set(), pick([0, 6, 12])];
    member.begin();
    const waited = outcomeOf(repair.wait("A read", {}, clock.now()));
    const isHeld = () => member.acknowledged < member.passed;
    const slice = () => {
      if (isHeld()) return;
      const from = member.passed + 1;
      member.passed += between(1, 4);
      repair.take(entries(from, member.passed));
    };
    const snapshot = () => {
      const request = member.requests.pop();
      const sent = snapshotAt(between(request?.index ?? 1, member.passed + 3));
      if (!request || !repair.wants(request.from, sent.meta)) return;
      situations.reach("a snapshot is ahead of the log", sent.meta.index > member.passed);
      repair.received(sent);
    };
    const moreDamage = () => {
      situations.reach("damage during a rebuild", isHeld());
      member.begin();
    };
    const replace = () => {
      situations.reach("the log is replaced during a rebuild", isHeld());
      const sent = snapshotAt(member.passed + between(1, 3));
      while (member.passed < sent.meta.index) replaced.add(++member.passed);
      log.base = sent.meta;
      repair.replaced(sent);
    };
    for (let step = 0; repair.isActive; step++) {
      assert.ok(step < 200 && waited.is === "pending", "the repair does not end, or a call does not wait");
      pick([slice, slice, snapshot, snapshot, ...(step < troubledSteps ? [moreDamage, replace] : [])])();
      await clock.pass(step < 30 ? pick([0, 10, 10]) : 1_000);
    }
    const { index } = member.applier.position;
    const skipped = entries(5, member.acknowledged).filter((entry) => !replaced.has(entry.index));
    const indexesOf = (isWanted) => skipped.filter(isWanted).map((entry) => entry.index);
    situations.reach(member.level === 2 ? "from a snapshot" : "from the log");
    situations.reach("a slice is held", member.held.length > 0);
    assert.deepEqual([member.state, member.held], [commandsUpTo(index), entries(index + 1, member.passed)]);
    assert.deepEqual(
      [index, member.told, member.proposals],
      [
        member.acknowledged,
        indexesOf(({ kind }) => kind === EntryKind.NOOP),
        indexesOf(({ kind, origin }) => kind === EntryKind.COMMAND && origin === "a"),
      ],
    );
    assert.deepEqual([waited.is, member.failures, member.health.problems], ["done", [], []]);
    await clock.pass(5_000);
    assert.ok(
      [...clock.alarms].every(({ at }) => at > clock.time + 5_000),
      "the search for a copy goes on",
    );
    assert.ok(!member.applier.isRestoring);
  });
  t.deepEqual(situations.missed, []);
});

test("a diverged member asks the majority in turn and less and less often, and takes one snapshot at a time", async (t) => {
  const member = new Member();
  const { clock, repair, requests } = member;
  member.begin(new Error("diverged"), ["c", "d", "gone"]);
  const askedIn = async (ms) => {
    await clock.pass(ms);
    return requests.splice(0).map(({ from, index }) => from + index);
  };
  t.deepEqual([await askedIn(749), await askedIn(1), await askedIn(11_000)].map(String), [
    "c7,d7",
    "c7",
    "d7,c7,d7,c7",
  ]);
  const wants = (from, index) => repair.wants(from, { index });
  t.deepEqual([wants("c", 6), wants("c", 7), wants("d", 7), wants("c", 7)], [false, true, false, true]);
  await clock.pass(2_500);
  t.true(wants("d", 7), "the first sender is silent");

  const calls = [1e6, 1, 1e6].map((timeoutMs) =>
    outcomeOf(repair.wait("A read", { timeoutMs }, clock.now())),
  );
  await clock.pass(1);
  repair.stop(() => new RangeError("stopped"));
  await clock.pass(0);
  t.is(calls.map(({ is }) => is).join(), "RangeError,TimeoutError,BusyError");
  t.deepEqual([member.health.problems, clock.alarms.size], [[], 0]);
});

test("a repair fails if no member can have a good copy", async (t) => {
  const alone = new Member({ canClear: false, sources: [] });
  alone.begin();
  await alone.clock.pass(0);
  t.is(alone.failures[0].name, "StateCorruptError");
});

test("a journal has one repair at a time, can be repaired again, and reports nothing after it was closed", async (t) => {
  const [clock, said] = [new ManualClock(1_000_000), []];
  const health = new NodeHealth({ clock, warn() {} });
  const journal = {
    roll: async () => said.push("roll"),
    verify: () => ({ [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(damage()) }) }),
  };
  const host = { id: "a", fail: (error) => said.push(error.message) };
  const repair = new JournalRepair({ host, health, journal, abandon: () => clock.sleep(10) });
  for (const repairs of [1, 2]) {
    await health.verify();
    const joined = outcomeOf(repair.repair(damage()));
    await health.verify();
    t.is(joined.is, "pending");
    await clock.pass(10);
    t.like(health.metrics(), { damageFound: repairs, repairs });
  }
  await health.verify();
  const closed = outcomeOf(repair.close());
  await clock.pass(9);
  t.is(closed.is, "pending");
  await clock.pass(1);
  await repair.repair(damage());
  t.deepEqual([said.join(), health.metrics().repairs, clock.alarms.size], ["roll,roll,roll", 2, 0]);
});

test("the error of a state machine advises a look at the disk only if the disk has failed", (t) => {
  const adviceFor = (cause) => {
    const { code, message } = new errors.StateMachineError("g", "was rebuilt up to", entryAt(1), cause);
    return `${code} ${/Fix the (state machine|problem with the disk)/.exec(message)[1]}`;
  };
  const failure = (fields) => Object.assign(new Error("failed"), fields);
  const circular = failure({});
  circular.cause = circular;
  for (const cause of [
    failure({ code: "DISK_FAILED" }),
    failure({ code: "ENOENT", syscall: "rename", path: "state" }),
    failure({ cause: failure({ code: "EIO", syscall: "fsync" }) }),
  ])
    t.is(adviceFor(cause), "LOG_STATE_MACHINE problem with the disk");
  for (const cause of [new TypeError("bug"), null, circular, failure({ code: "EPIPE", syscall: "write" })])
    t.is(adviceFor(cause), "LOG_STATE_MACHINE state machine");
});
