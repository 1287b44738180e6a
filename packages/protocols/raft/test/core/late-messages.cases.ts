// Messages that arrive in a state that lasts only for a moment, or that belong to an earlier term, disk or restore.

import { voters } from "@coterie/consensus-suites/test/running-cores";
import { append, configuration, entry, markOf, tell } from "@coterie/consensus-suites/test/single-messages";
import { Proposals } from "@coterie/replication/test/internals";
import test from "ava";
import { led } from "../support/running-cores.ts";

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
  tell(cores, "c", "a", "heartbeatResponse", { round: round() }, { mark: 77 });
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

test("a restored member commits nothing by a heartbeat that relies on its former folder", (t) => {
  const cores = led();
  const acknowledgedBy = markOf(cores, "b");
  tell(cores, "a", "b", "appendRequest", append([entry(2, 1)]));
  cores.restore("b", cores.backup("b"));
  tell(cores, "c", "b", "heartbeat", { leaderCommit: 2, acknowledgedBy, round: 1 }, { term: 2 });
  t.is(cores.get("b").is.commitIndex, 0);
});

test("a member whose log has another entry where the leader has committed knows that its disk went back", (t) => {
  for (const commitTerm of [1, 2]) {
    const cores = led();
    tell(cores, "a", "b", "appendRequest", append([entry(2, 1)]));
    const acknowledgedBy = markOf(cores, "b");
    tell(
      cores,
      "c",
      "b",
      "heartbeat",
      { leaderCommit: 2, commitTerm, acknowledgedBy, round: 1 },
      { term: 2 },
    );
    t.like(cores.get("b").is, { isRestoring: commitTerm === 2, commitIndex: commitTerm === 2 ? 1 : 2 });
  }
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

test("the log's time goes on under a new leader, with the idle period before it", (t) => {
  const cores = led().run(1_000).put("a", "x").run(5_000);
  const { time } = cores.get("a").is.log.last;
  cores.get("a").core.transferLeadership("b", cores.now);
  cores.run(500).put("b", "y");
  const later = cores.get("b").is.log.last.time - time;
  t.true(time >= 1_000 && later > 5_400 && later <= 5_700, `${time}, and ${later} more`);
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
