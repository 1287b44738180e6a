// Messages that arrive in a state that lasts only for a moment, or that belong to an earlier term, disk or restore.
import test from "ava";
import { Proposals } from "../../src/core/proposals/pending-proposals.ts";
import { RunningCores, voters } from "../support/running-cores.ts";
import { append, configuration, entry, led, markOf, tell } from "../support/single-messages.ts";

/** Begins a read. Returns a function that tells whether it is confirmed. */
function read(cores, id) {
  const ticket = cores.get(id).core.read(cores.now);
  cores.drain(id);
  return Object.assign(() => cores.effects(id, "read-ready").some((one) => one.ticket === ticket), {
    ticket,
  });
}

test("no read is confirmed by a new disk, or by an answer to a round that had not begun", (t) => {
  const cores = led();
  const round = () => cores.get("a").core.s.reads.round;
  tell(cores, "b", "a", "heartbeatResponse", { round: 1_000 });
  const first = read(cores, "a");
  tell(cores, "c", "a", "heartbeatResponse", { round: round() }, { newborn: true });
  t.false(first());
  // A late message of the lost disk.
  tell(cores, "c", "a", "heartbeatResponse", { round: 0 });
  read(cores, "a");
  t.false(first());
  tell(cores, "b", "a", "heartbeatResponse", { round: round() });
  t.true(first());
});

test("a configuration that is not committed confirms no read without a leader", (t) => {
  const cores = led();
  tell(cores, "a", "b", "appendRequest", append([configuration(2, "bcd", "")]));
  const isConfirmed = read(cores, "b");
  for (const from of "cd")
    tell(cores, from, "b", "readResponse", { ticket: isConfirmed.ticket, index: 1, surveyed: true });
  t.false(isConfirmed());
});

test("a follower answers the first rounds of a new leader, whatever rounds it has answered before", (t) => {
  const cores = led();
  tell(cores, "a", "b", "heartbeat", { leaderCommit: 1, round: 50 });
  t.like(tell(cores, "c", "b", "heartbeat", { leaderCommit: 1, round: 1 }, { term: 2 }), {
    heartbeatResponse: { round: 1 },
  });
});

test("a restored member commits by a heartbeat only what the same leader has compared with it", (t) => {
  const cores = led();
  cores.restore("b", cores.backup("b"));
  tell(cores, "a", "b", "appendRequest", append([entry(2, 1), entry(3, 1)]));
  tell(cores, "a", "b", "heartbeat", { leaderCommit: 2, round: 50 });
  tell(cores, "c", "b", "heartbeat", { leaderCommit: 3, round: 1 }, { term: 2 });
  t.is(cores.get("b").is.commitIndex, 2);
});

test("a member whose log has another entry where the leader has committed knows that its disk went back", (t) => {
  for (const commitTerm of [1, 2]) {
    const cores = led();
    tell(cores, "a", "b", "appendRequest", append([entry(2, 1)]));
    tell(cores, "c", "b", "heartbeat", { leaderCommit: 2, commitTerm, round: 1 }, { term: 2 });
    t.like(cores.get("b").is, { isRestoring: commitTerm === 2, commitIndex: commitTerm === 2 ? 1 : 2 });
  }
});

test("a restored member is confirmed neither for an earlier restore, nor by a few answers without a report", (t) => {
  const cores = led();
  cores.restore("b", cores.backup("b"));
  const { at: restored } = cores.get("b").core.s.identity.copies.restored;
  const answer = (more) =>
    tell(cores, "a", "b", "greetingAnswer", { mark: markOf(cores, "b"), stranger: false, ...more });
  answer({ restored: restored - 1, caughtUp: true });
  answer({ restored, caughtUp: true, stranger: true });
  for (let i = 0; i < 18; i++) answer(i % 9 === 8 ? { restored } : {});
  t.true(cores.get("b").is.isRestoring);
  answer({ restored, caughtUp: true });
  t.false(cores.get("b").is.isRestoring);
});

test("a report names only durable entries, and a leader that hands over appends nothing for it", (t) => {
  const cores = led();
  const greeting = { mark: markOf(cores, "b"), restored: 9 };
  cores.instantDisk = false;
  tell(cores, "a", "c", "appendRequest", append([entry(2, 1)]));
  t.like(tell(cores, "b", "c", "greeting", greeting, { newborn: true }), {
    greetingAnswer: { lastIndex: 1 },
  });
  cores.get("a").core.transferLeadership("c", cores.now);
  tell(cores, "b", "a", "greeting", greeting, { newborn: true });
  t.is(cores.get("a").is.log.lastIndex, 1);
});

test("the new disk of a voter is accepted only once the change that makes it a learner is applied", (t) => {
  const cores = led();
  const isStranger = () =>
    tell(cores, "c", "b", "greeting", { mark: 77 }, { newborn: true }).greetingAnswer.stranger;
  tell(cores, "a", "b", "appendRequest", append([configuration(2, "ab", "c")]));
  t.true(isStranger());
  tell(cores, "a", "b", "appendRequest", append([configuration(2, "ab", "c")], 2));
  t.false(isStranger());
});

test("a late snapshot acknowledges nothing after it, and later entries wait until a snapshot is restored", (t) => {
  const cores = led();
  cores.takeSnapshot("a");
  tell(cores, "a", "b", "appendRequest", append([entry(2, 1)]));
  cores.drop();
  cores.installSnapshot("a", "b");
  t.like(cores.network, [{ message: { body: { value: { rejected: false, index: 1 } } } }]);

  const b = cores.get("b");
  const { applied } = b.core;
  b.core.applied = () => {};
  b.core.install("a", { ...cores.get("a").snapshot, index: 5 }, cores.now);
  tell(cores, "a", "b", "appendRequest", { ...append([entry(6, 1)], 6), prevLogIndex: 5 });
  t.deepEqual([b.is.commitIndex, b.applied.at(-1).index], [6, 1]);
  applied.call(b.core, 5);
  cores.drain("b");
  t.is(b.applied.at(-1).index, 6);
});

test("a proposal for a leader that is older than a snapshot is passed on to the next leader", (t) => {
  const [proposals, terms] = [new Proposals(1), []];
  proposals.releaseBefore(5);
  proposals.add(Uint8Array.of(1));
  for (const term of [3, 5]) {
    proposals.appendEach(term, () => terms.push(term));
    proposals.releaseBefore(5);
  }
  proposals.appendEach(6, () => terms.push(6));
  t.deepEqual(terms, [3, 5]);
});

test("the log's time goes on from the last entry under each new leader", (t) => {
  const cores = led().run(1_000).put("a", "x");
  const { time } = cores.get("a").is.log.last;
  cores.get("a").core.transferLeadership("b", cores.now);
  cores.run(500).put("b", "y");
  const later = cores.get("b").is.log.last.time - time;
  t.true(time >= 1_000 && later > 0 && later <= 500, `${time}, and ${later} more`);
});

test("a leader does not hand over to a preferred member until it has left a joint configuration", (t) => {
  const cores = led({ firstMembers: "a, b, c" });
  const a = cores.get("a");
  const wanted = {
    voters: [...voters("a", "c"), { id: "b", address: "", priority: 1 }],
    learners: voters("d"),
  };
  cores.join("d");
  a.core.changeMembers({ ...wanted, commitQuorum: 3, explicitLeave: true }, cores.now);
  t.is(cores.run(2_000).leader.id, "a");
  a.core.leaveJoint(cores.now);
  t.is(cores.run(2_000).leader.id, "b");
  t.like(a.is.members, { isJoint: false, commitQuorum: 3, learners: ["d"] });
  t.is(a.is.members.configuration.firstMembers, "a, b, c");
});

test("a follower of a quiet group learns of the commit that its read waits for, without a heartbeat", (t) => {
  const cores = led({ quiescence: { afterMs: 10_000, group: "g" } });
  cores.propose("a", "x");
  const isAppend = ({ to, message }) => to === "b" && message.body.$case === "appendRequest";
  const isConfirmed = read(cores, "b");
  // Without this field, the read waits for a round, as in a larger group.
  delete cores.network.at(-1).message.body.value.survey;
  cores.settle((envelope) => !isAppend(envelope) && envelope.message.body.$case !== "readRequest");
  cores.settle((envelope) => !isAppend(envelope));
  t.deepEqual([isConfirmed(), cores.get("b").is.commitIndex], [true, 1]);
  cores.drop((envelope) => isAppend(envelope) && envelope.message.body.value.entries.length === 0);
  cores.settle();
  t.is(cores.get("b").is.commitIndex, 2);
});

test("a restored member that compares logs enters a term after those that the others have reported", (t) => {
  const cores = new RunningCores(["a", "b"], { marksFolder: true }).start();
  cores.restore("b", cores.backup("b"));
  const { at: restored } = cores.get("b").core.s.identity.copies.restored;
  const report = { mark: markOf(cores, "b"), stranger: false, restored, lastIndex: 1, lastTerm: 1 };
  tell(cores, "a", "b", "greetingAnswer", report, { term: 7 });
  t.like(cores.get("b").is, { term: 8, isRestoring: false });
});

test("a member that was restored to its first term honors the lease of a leader that it has forgotten", (t) => {
  const cores = new RunningCores(["a", "b", "c"], { marksFolder: true }).run(50);
  const backup = cores.backup("b");
  cores.start().restore("b", backup);
  const request = { preVote: false, transfer: false, lastLogIndex: 1, lastLogTerm: 1 };
  tell(cores, "c", "b", "voteRequest", request, { term: 2 });
  t.is(cores.get("b").is.term, 0);
});

test("a restored member tells its leader at once that it is confirmed", (t) => {
  const cores = led();
  cores.restore("b", cores.backup("b"));
  const { at: restored } = cores.get("b").core.s.identity.copies.restored;
  tell(cores, "a", "b", "heartbeat", { leaderCommit: 1, round: 50 });
  tell(cores, "a", "b", "greetingAnswer", {
    mark: markOf(cores, "b"),
    stranger: false,
    restored,
    caughtUp: true,
  });
  t.like(cores.network, [{ to: "a", message: { newborn: undefined, body: { $case: "heartbeatResponse" } } }]);
});

test("a vote does not carry over to the later term of an entry that was stored without that term", (t) => {
  const cores = led();
  t.is(cores.get("b").is.vote, "a");
  cores.get("b").journal.push({ record: { $case: "entry", value: entry(2, 3) } });
  cores.restart("b");
  t.like(cores.get("b").is, { term: 3, vote: null });
});

test("a leader that leads again returns no stamp of its earlier term, and counts only its new entries as uncommitted", (t) => {
  const cores = led().run(500);
  const { s } = cores.get("a").core;
  t.truthy(s.freshness.for("b").freshStamp);
  cores.down = new Set(["b", "c"]);
  cores.put("a", "never committed in its own term").run(3_000);
  cores.down.clear();
  cores.filter = (envelope) => (envelope.message.body.$case === "heartbeatResponse" ? undefined : envelope);
  for (const id of ["b", "c"]) cores.get(id).core.forgetLeader(cores.now);
  cores.get("a").core.campaign(cores.now);
  cores.drain("a");
  cores.settle((envelope) => cores.filter(envelope) !== undefined);
  t.like(s, { role: "leader", commit: 3, uncommittedBytes: 0 });
  t.deepEqual(s.freshness.for("b"), {});
});

test("a slice that was applied before a snapshot arrived does not end the wait for that snapshot", (t) => {
  const cores = led();
  const b = cores.get("b");
  const { applied } = b.core;
  b.core.applied = () => {};
  cores.takeSnapshot("a");
  tell(cores, "a", "b", "appendRequest", append([entry(2, 1)], 2));
  b.core.install("a", { ...cores.get("a").snapshot, index: 5 }, cores.now);
  applied.call(b.core, 2);
  tell(cores, "a", "b", "appendRequest", { ...append([entry(6, 1)], 6), prevLogIndex: 5 });
  t.deepEqual([b.is.commitIndex, b.applied.at(-1).index], [6, 2]);
});
