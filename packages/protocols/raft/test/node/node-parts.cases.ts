// The parts of a member that wait for its core, with a core whose state the test sets.

import { Configuration, EntryKind, Members } from "@coterie/log-engine";
import { NodeHealth } from "@coterie/node-kit";
import {
  LeadershipTransfers,
  MemberHealth,
  Membership,
  NoLeaderWarning,
  RemovalNotice,
} from "@coterie/replication/test/internals";
import { ManualClock, outcomeOf } from "@coterie/test-support";
import test from "ava";
import * as errors from "../../src/errors.ts";

const named = (ids) => [...ids].map((id) => ({ id, address: `tcp://${id}` }));
const idsOf = (members) => members.map(({ id }) => id).join("");

/** The leader of the voters a, b, c and the learner l. */
function leader(voters = named("abc")) {
  const [clock, changes, connected] = [new ManualClock(1_000_000), [], []];
  const members = new Members(4, { voters, outgoing: [], learners: named("l") });
  const inspection = {
    id: "a",
    role: "leader",
    leader: "a",
    term: 3,
    commitIndex: 4,
    members,
    log: { base: { index: 0 }, term: () => 3 },
    matchIndex: (id) => (id === "l" ? 0 : inspection.commitIndex),
  };
  const state = { lag: 0, isEnough: true, never: [] };
  const append = ({ voters, learners, outgoing = [], explicitLeave }) => {
    inspection.members = new Members(inspection.members.index + 1, {
      voters,
      learners,
      outgoing,
      explicitLeave,
    });
    return inspection.members.index;
  };
  const core = {
    ...{ inspection, probe() {}, lag: () => state.lag, follower: () => ({}) },
    reach: (checked) => ({ ...Object.assign(state, { checked }), isPossible: true, answer: [], silent: [] }),
    changeMembers(wanted) {
      if (inspection.role !== "leader") return "not-leader";
      if (wanted.expect !== undefined && wanted.expect !== inspection.members.index) return "changed";
      changes.push(wanted);
      return append({ ...wanted, outgoing: state.outgoing });
    },
  };
  const membership = new Membership({
    ...{ errors, clock, core, touch() {}, warn() {}, connect: (id) => connected.push(id) },
    ...{ heartbeatIntervalMs: 10, timeoutFor: () => 100, timeoutMs: 1_000 },
  });
  const commit = (ms = 0) => {
    const { index, configuration } = inspection.members;
    inspection.commitIndex = index;
    const data = Configuration.encode(configuration).finish();
    membership.applied({ index, kind: EntryKind.CONFIGURATION, data });
    return clock.pass(ms);
  };
  return { clock, inspection, state, changes, connected, membership, append, commit };
}

const operations = {
  addLearner: [(membership) => membership.addLearner("n", "tcp://n", {}), "abc/ln"],
  addWitness: [(membership) => membership.addWitness("n", "tcp://n", {}), "abcn/l"],
  promote: [(membership) => membership.promote("l", {}), "abcl/"],
  remove: [(membership) => membership.remove("b", {}), "ac/l"],
  removeLearner: [(membership) => membership.remove("l", {}), "abc/"],
  replace: [(membership) => membership.replace("b", "n", "tcp://n", {}), "abc/ln acn/l"],
  replaceItself: [(membership) => membership.replace("b", "b", "", {}), "ac/lb acb/l"],
};

test("a change of members never undoes another one that was made while it waited for answers", async (t) => {
  for (const [name, [operation, steps]] of Object.entries(operations))
    for (const isOvertaken of [false, true]) {
      const { clock, state, changes, membership, append, commit } = leader();
      state.isEnough = false;
      const outcome = outcomeOf(operation(membership));
      await clock.pass(50);
      if (isOvertaken) append({ voters: named("abcx"), learners: named("l") });
      state.isEnough = true;
      for (let i = 0; i < 3; i++) await commit(10);
      const made = changes.map(({ voters, learners }) => `${idsOf(voters)}/${idsOf(learners)}`).join(" ");
      t.deepEqual(
        [made, outcome.error?.reason ?? outcome.is],
        isOvertaken ? ["", "changed"] : [steps, "done"],
        name,
      );
    }
});

test("all steps of a change share its timeout, and it ends at each step when the member stops", async (t) => {
  for (const [waitsFor, endsAt, is] of [
    ["silent voters", 200, "MembersChangeError"],
    ["a new node", 500, "MembersChangeError"],
    ["the first commit", 1_000, "TimeoutError"],
    ["the learner", 1_000, "MembersChangeError"],
    ["the second commit", 1_000, "TimeoutError"],
  ])
    for (const stops of [false, true]) {
      const { clock, state, membership, commit } = leader();
      state.isEnough = waitsFor.startsWith("the");
      state.never = waitsFor === "a new node" ? ["n"] : [];
      state.lag = waitsFor === "the learner" ? 65 : 64;
      const outcome = outcomeOf(membership.replace("b", "n", "tcp://n", {}));
      await clock.pass(100);
      if (waitsFor !== "the first commit") await commit();
      if (stops) membership.refuseAll(() => new RangeError("stopped"));
      else {
        await clock.pass(endsAt - 101);
        t.is(outcome.is, "pending", waitsFor);
      }
      await clock.pass(stops ? 10 : 1);
      t.is(outcome.is, stops ? "RangeError" : is, waitsFor);
    }
});

test("a joint change ends with its last step, and a lost leadership fails only changes that are not committed", async (t) => {
  for (const [leave, isJoint, isCommitted, before, after] of [
    [undefined, true, true, "pending", "MembersChangeError"],
    ["explicit", true, true, "done", "done"],
    [undefined, false, false, "pending", "MembersChangeError"],
    [undefined, false, "not applied", "pending", "done"],
  ]) {
    const { clock, inspection, state, membership, commit } = leader();
    state.outgoing = isJoint ? named("abc") : [];
    const outcome = outcomeOf(membership.become({ voters: ["b", "c"], leave }, {}));
    await clock.pass(0);
    if (isCommitted === true) await commit();
    else if (isCommitted) inspection.commitIndex++;
    t.is(outcome.is, before);
    membership.leadershipLost();
    await clock.pass(0);
    t.is(outcome.is, after);
  }
});

test("a change fails if the next leader overwrites it in the step that ends the leadership", async (t) => {
  for (const [base, terms, is] of [
    [0, { 5: 4 }, "leadership-lost"],
    [6, { 6: 4 }, "leadership-lost"],
    [0, { 5: 3 }, "done"],
    [6, { 6: 3 }, "done"],
  ])
    for (const appliesChange of [false, true]) {
      const { clock, inspection, membership, commit } = leader();
      const outcome = outcomeOf(membership.remove("b", {}));
      await clock.pass(0);
      const log = { base: { index: base }, term: (index) => terms[index] };
      Object.assign(inspection, { role: "follower", term: 4, commitIndex: 6, log });
      if (appliesChange) await commit();
      membership.leadershipLost();
      await clock.pass(0);
      t.is(outcome.error?.reason ?? outcome.is, is);
    }
});

test("members keep the address, priority, role and weight that a change does not name", async (t) => {
  const voters = named("abc").map((member, i) => ({
    ...member,
    priority: i,
    witness: i === 1,
    set: 0,
    weight: i,
  }));
  const { changes, connected, membership, commit } = leader(voters);
  const wanted = { voters: [..."abcl"], addresses: { a: "own", c: "moved" }, priorities: { c: 0 } };
  await Promise.all([membership.become(wanted, { force: true }), commit()]);
  t.deepEqual(changes[0].voters.slice(1, 3), [voters[1], { ...voters[2], address: "moved", priority: 0 }]);
  t.deepEqual([changes[0].voters[3].address, connected], ["tcp://l", ["c"]]);
});

test("a call that names the wrong kind of member, or invalid values, changes nothing", async (t) => {
  const voters = [..."abc"];
  for (const [call, refusal] of [
    [(membership) => membership.addLearner("b", "", {}), "is-voter"],
    [(membership) => membership.addWitness("b", "", {}), "is-voter"],
    [(membership) => membership.promote("b", {}), "no-learner"],
    [(membership) => membership.replace("l", "n", "", {}), "no-voter"],
    [(membership) => membership.replace("x", "x", "", {}), "no-voter"],
    [(membership) => membership.remove("b", { signal: AbortSignal.abort() }), "AbortError"],
    [(membership) => membership.promote("l", { signal: AbortSignal.abort() }), "AbortError"],
    [(membership) => membership.remove("b", { timeoutMs: Number.NaN }), "OptionError"],
    [(membership) => membership.become({ voters, weights: [{ a: -1 }] }, {}), "OptionError"],
    [(membership) => membership.become({ voters, priorities: { a: 0.5 } }, {}), "OptionError"],
    [(membership) => membership.become({ voters, commitQuorum: 1.5 }, {}), "OptionError"],
    [(membership) => membership.become({ voters, learners: ["a b"] }, {}), "OptionError"],
    [(membership) => membership.become({ voters, expect: 3 }, {}), "changed"],
  ]) {
    const { clock, changes, membership } = leader();
    const outcome = outcomeOf(call(membership));
    await clock.pass(0);
    t.deepEqual([outcome.error?.reason ?? outcome.is, changes], [refusal, []], String(call));
  }
});

test("a change carries new weights and a new address, and is checked with the commit quorum that it keeps", async (t) => {
  const { clock, inspection, state, changes, connected, membership, commit } = leader();
  const weights = [{ a: 2 }, { b: 0, c: 1 }];
  await Promise.all([membership.become({ voters: [..."abc"], weights }, { force: true }), commit()]);
  t.deepEqual(
    changes[0].voters.map(({ set, weight }) => `${set} ${weight}`),
    ["0 2", "1 0", "1 1"],
  );
  const replaced = outcomeOf(membership.replace("c", "c", "moved", {}));
  for (let i = 0; i < 3; i++) await clock.pass(0).then(commit);
  t.like(changes.at(-1).voters.at(-1), { id: "c", address: "moved", set: 1, weight: 1 });
  t.deepEqual([replaced.is, connected], ["done", ["c"]]);
  for (const [commitQuorum, checked] of [
    [undefined, 3],
    [2, 2],
    ["majority", undefined],
  ]) {
    inspection.members = new Members(9, {
      voters: named("abc"),
      outgoing: [],
      learners: [],
      commitQuorum: 3,
    });
    outcomeOf(membership.become({ voters: [..."abcd"], commitQuorum }, {}));
    t.is(state.checked.commitQuorum, checked);
  }
});

test("a wait for answers or for a learner ends at once with the leadership or the signal", async (t) => {
  for (const waiting of [{ isEnough: false }, { lag: 65 }])
    for (const ending of ["NotLeaderError", "AbortError"]) {
      const { clock, inspection, state, changes, membership } = leader();
      const stop = new AbortController();
      Object.assign(state, waiting);
      const outcome = outcomeOf(membership.promote("l", { signal: stop.signal }));
      await clock.pass(25);
      if (ending === "AbortError") stop.abort();
      else inspection.role = "follower";
      await clock.pass(ending === "AbortError" ? 0 : 10);
      t.deepEqual([outcome.is, changes, clock.alarms.size], [ending, [], 0]);
    }
});

test("a learner of a busy group is promoted if it is less than an election timeout behind", async (t) => {
  for (const [behindMs, count] of [
    [80, 1],
    [120, 0],
  ]) {
    const { clock, inspection, state, changes, membership } = leader();
    state.lag = 10 * behindMs;
    outcomeOf(membership.promote("l", {}));
    for (let i = 0; i < 50; i++) {
      inspection.commitIndex += 100;
      await clock.pass(10);
    }
    t.is(changes.length, count);
  }
});

test("a change is not complete when an earlier configuration is applied", async (t) => {
  const { clock, inspection, membership, commit } = leader();
  const data = Configuration.encode(inspection.members.configuration).finish();
  const outcome = outcomeOf(membership.remove("b", {}));
  await clock.pass(0);
  membership.applied({ index: 4, kind: EntryKind.CONFIGURATION, data });
  membership.applied({ index: 5, kind: EntryKind.NOOP, data: new Uint8Array() });
  await clock.pass(0);
  t.is(outcome.is, "pending");
  await commit();
  t.is(outcome.is, "done");
});

test("a transfer ends only with a leader of a later term, or with the failure of its own successor", async (t) => {
  for (const [event, is] of [
    [(transfers) => transfers.leaderFound("a", "a", 3), "pending"],
    [(transfers) => transfers.leaderFound("a", "a", 4), "TransferFailedError"],
    [(transfers) => transfers.leaderFound("a", "c", 4), "done"],
    [(transfers) => transfers.failed("c", "kept"), "pending"],
    [(transfers) => transfers.failed("b", "kept"), "TransferFailedError"],
  ]) {
    const { clock, inspection } = leader();
    const transfers = new LeadershipTransfers(clock, { inspection, transferLeadership: () => "b" }, errors);
    const outcomes = ["b", undefined].map((to) => outcomeOf(transfers.begin(to, {}, 100)));
    event(transfers);
    await clock.pass(0);
    for (const outcome of outcomes) t.is(outcome.is, is);
  }
});

function withHealth() {
  const { clock, inspection } = leader();
  const [health, attempts, start] = [new NodeHealth({ clock, warn() {} }), [], clock.time];
  const stepAside = async () => {
    attempts.push(clock.time - start);
    await clock.sleep(50);
  };
  const parts = { group: "g", electionTimeoutMs: 100, inspect: () => inspection, stepAside };
  const member = new MemberHealth({ host: { id: "a", clock, health }, ...parts });
  return { clock, inspection, health, attempts, member };
}

test("a leader with a problem tries to hand over rarely, until the problem, its leadership or the member ends", async (t) => {
  for (const ending of ["problem", "leadership", "member"]) {
    const { clock, inspection, health, attempts, member } = withHealth();
    const ends = [health.impair("first")];
    await clock.pass(20);
    ends.push(health.impair("second"));
    await clock.pass(550);
    if (ending === "problem") for (const end of ends) end();
    else if (ending === "leadership") inspection.role = "follower";
    else member.stop();
    await clock.pass(2_000);
    t.deepEqual([attempts, clock.alarms.size], [[0, 550], 0], ending);
    health.impair("third");
    await clock.pass(0);
    t.is(attempts.length, ending === "problem" ? 3 : 2, ending);
  }
});

test("each loss of the log is one problem, until the member has caught up or stops", async (t) => {
  const { clock, inspection, health, member } = withHealth();
  for (const damageFound of [1, 2, 3]) {
    Object.assign(inspection, { role: "follower", isRestoring: true });
    for (const from of "bc") member.wentBack(from);
    await clock.pass(250);
    t.like(health.metrics(), { problems: 1, damageFound });
    if (damageFound === 3) member.stop();
    else inspection.isRestoring = false;
    await clock.pass(100);
    t.deepEqual(
      [health.problems, health.metrics().repairs, clock.alarms.size],
      [[], Math.min(2, damageFound), 0],
    );
  }
});

/** Lets a part overhear a channel. Returns a function that delivers a message and tells what has happened. */
function overheard(part) {
  let [deliver, happened] = [];
  const channel = {
    receive: (receiver) => {
      deliver = receiver;
    },
    send: (_, { body }) => happened.push(`notice ${body.value.membersIndex}`),
  };
  part.overhear(channel).receive(() => happened.push("received"));
  return (from, $case, value) => {
    happened = [];
    deliver(from, { body: { $case, value } });
    return happened.join();
  };
}

test("each time without a leader is reported once, with the voters that were silent during it", async (t) => {
  const [clock, warnings] = [new ManualClock(1_000_000), []];
  const host = { id: "a", clock, warn: (text) => warnings.push(/hears nothing from [^.]+/.exec(text)[0]) };
  const warning = new NoLeaderWarning(host, "g", 2_000, () => [..."abc"]);
  const hear = overheard(warning);
  for (const from of "bc") {
    hear(from);
    await clock.pass(19_999);
    warning.hasLeader(false);
    t.is(warnings.length, 0);
    await clock.pass(1);
    t.deepEqual(warnings.splice(0), [`hears nothing from ${from === "b" ? "c" : "b"}`]);
    warning.hasLeader(true);
    hear("b");
    warning.hasLeader(false);
  }
});

test("only a leader reports a committed removal, and only a current report counts, until a leader calls", (t) => {
  const { inspection } = leader();
  const notice = new RemovalNotice({ group: "g", inspect: () => inspection });
  const hear = overheard(notice);
  t.is(hear("x", "voteRequest"), "notice 4,received");
  t.deepEqual([hear("l", "voteRequest"), hear("x", "appendResponse")], ["received", "received"]);
  for (const changed of [{ commitIndex: 3 }, { commitIndex: 4, role: "follower" }]) {
    Object.assign(inspection, changed);
    t.is(hear("x", "voteRequest"), "received");
  }
  for (const kind of ["heartbeat", "appendRequest"]) {
    t.deepEqual([hear("b", "removed", { membersIndex: 3 }), notice.text], ["", undefined]);
    hear("b", "removed", { membersIndex: 4 });
    t.regex(notice.text, /the leader b reports/);
    t.deepEqual([hear("c", kind), notice.text], ["received", undefined]);
  }
});

test("the notice explains only timeouts, and keeps what they say about the command", (t) => {
  const notice = new RemovalNotice({ group: "g", inspect: () => leader().inspection });
  overheard(notice)("b", "removed", { membersIndex: 4 });
  const explained = (error) => t.throws(() => notice.explain(error), { is: error }).message;
  t.regex(explained(new errors.TimeoutError("A write", 1, null, true)), /removed.*may still be committed/);
  t.regex(explained(new errors.TimeoutError("A read", 1, null, false)), /removed.*has timed out\.$/);
  t.is(explained(new Error("Other.")), "Other.");
});
