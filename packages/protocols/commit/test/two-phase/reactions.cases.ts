import test from "ava";
import { transactionId } from "../../src/core/transaction-id.ts";
import { ParticipantMessages } from "../../src/core/two-phase/participant-messages.ts";
import { afterWrites, message, newCore, node, sent, tasks } from "../support/core.ts";

const idOf = (log, serial = 1, startedAt = 1_000) => transactionId({ node: "a", log, startedAt, serial });
const site = (node) => ({ node, name: "store" });
const show = (effects) =>
  sent(effects).map(
    ({ to, kind: { $case, value } }) =>
      `${to} ${$case} ${typeof value === "object" ? (value.number ?? true) : value}`,
  );

/** Node a, whose transaction has work at b and c and is committed, but not confirmed. */
function committing() {
  const core = node("a");
  const id = core.coordinator.begin("", 1_000, 0);
  for (const at of ["b", "c"]) core.coordinator.enlist(id, site(at));
  core.coordinator.commit(id, 0);
  for (const at of ["b", "c"]) core.receive(at, message(id, { $case: "yes", value: true }), 1);
  core.drain();
  core.coordinator.decided(id, 2);
  core.drain();
  return { core, id };
}

test("a coordinator tells its decision to each participant that repeats its vote, also through another node", (t) => {
  const { core, id } = committing();
  t.is(core.coordinator.undelivered, 1);
  for (const from of ["b", "z"]) {
    core.receive(from, message(id, { $case: "yes", value: true }), 3);
    t.deepEqual(show(core.drain()), [`${from} decision true`]);
  }
  // Only prepared participants can confirm.
  core.receive("z", message(id, { $case: "done", value: { heuristic: false } }), 3);
  core.receive("b", message(id, { $case: "readOnly", value: true }), 3);
  t.deepEqual(core.drain(), []);
  core.receive("b", message(id, { $case: "done", value: { heuristic: false } }), 3);
  t.is(core.coordinator.size, 1);
  core.advance(200);
  t.deepEqual(show(core.drain()), ["c decision true"]);
  t.is(core.coordinator.learned(id, false, 201), undefined);
  t.deepEqual(core.drain(), [], "the decision holds");
  core.receive("c", message(id, { $case: "done", value: { heuristic: true } }), 3);
  t.like(core.drain()[0].ending, { status: "committed", heuristic: [site("c")] });
  t.is(core.coordinator.undelivered, 0);
});

test("a recovered transaction neither counts as a vote nor takes back a vote that has arrived", (t) => {
  const a = node("a");
  const id = a.coordinator.begin("", 1_000, 0);
  for (const at of ["b", "c"]) a.coordinator.enlist(id, site(at));
  a.coordinator.commit(id, 0);
  a.receive("b", message(id, { $case: "yes", value: true }), 1);
  a.drain();
  const recoverAt = (at) => {
    const core = node(at, { recovered: false });
    core.participants.recovered("store", [{ transaction: id, participants: [] }], 2);
    a.receive(at, core.drain()[0].message, 2);
    return a.drain();
  };
  t.deepEqual(show(recoverAt("b")), ["b wait true"]);
  const effects = recoverAt("c");
  t.deepEqual(show(effects), ["b decision false", "c decision false"]);
  t.like(effects.at(-1).ending, { status: "aborted", reason: "refused", participant: site("c") });
});

test("while votes are missing, a coordinator asks a participant that repeats its vote to wait", (t) => {
  const core = node("a");
  const id = core.coordinator.begin("", 1_000, 0);
  for (const at of ["b", "c"]) core.coordinator.enlist(id, site(at));
  core.coordinator.commit(id, 0);
  core.receive("b", message(id, { $case: "yes", value: true }), 1);
  core.drain();
  core.receive("b", message(id, { $case: "yes", value: true }), 2);
  t.deepEqual(show(core.drain()), ["b wait true"]);
});

test("a participant that is asked to wait postpones its next question", (t) => {
  const core = node("b");
  const id = idOf("log");
  core.participants.recovered("store", [], 0);
  core.participants.work("store", id, 1_000, 0);
  const prepare = { operations: 1, incarnation: 1, participants: [site("b"), site("c")], members: [] };
  core.receive("a", message(id, { $case: "prepare", value: prepare }), 0);
  core.participants.prepared("store", id, "yes", 0);
  core.drain();
  core.receive("a", message(id, { $case: "wait", value: true }), 90);
  core.advance(189);
  t.deepEqual(core.drain(), []);
  core.advance(190);
  t.deepEqual(show(core.drain()), ["a yes true"]);
  t.true(core.participants.force("store", id, false));
  t.like(
    [...core.participants.inDoubt()],
    [{ transaction: id, participant: "store", coordinator: "a", forcedTo: "abort" }],
  );
  core.participants.forced("store", id);
  core.participants.followed("store", id, 200);
  t.is([...core.participants.inDoubt()].length, 1, "the coordinator's decision is still unknown");
});

test("a participant that is committing tells others the decision, and commits again after a failure", (t) => {
  const core = node("b");
  const id = idOf("log");
  core.participants.recovered("store", [], 0);
  core.participants.work("store", id, 1_000, 0);
  const prepare = { operations: 1, incarnation: 1, participants: [site("b"), site("c")], members: [] };
  core.receive("a", message(id, { $case: "prepare", value: prepare }), 0);
  core.participants.prepared("store", id, "yes", 0);
  core.receive("a", message(id, { $case: "decision", value: true }), 0);
  core.drain();
  core.receive("c", message(id, { $case: "ask", value: "store" }), 1);
  t.deepEqual(show(core.drain()), ["c decision true"]);
  core.advance(99);
  t.deepEqual(core.drain(), []);
  core.advance(100);
  const repeated = core.drain();
  t.deepEqual(tasks(repeated), ["commit"]);
  t.is(repeated[0].task.transaction, id);
});

test("an operator's decision is compared after a restart, for its own participant only", (t) => {
  const id = idOf("log");
  const heuristics = [
    { transaction: id, participant: "store", commit: true },
    { transaction: id, participant: "other", commit: false },
  ];
  const core = newCore("b", { heuristics, names: ["store", "other"] });
  core.drain();
  core.participants.recovered("store", [], 0);
  t.deepEqual(tasks(core.drain()), ["commit"]);
  t.is([...core.participants.inDoubt()].length, 1);
  core.participants.followed("store", id, 1);
  core.drain();
  core.receive("a", message(id, { $case: "decision", value: true }), 2);
  const [settled] = core.drain();
  t.deepEqual(settled.records, [{ kind: { $case: "settled", value: heuristics[0] } }]);
});

const members = ["a", "b", "c"];
const standing = (elected, attempt = 0, commit = false) => ({
  $case: "standing",
  value: { elected, attempt, commit },
});

/** Acceptor b, which a participant has asked for the outcome. */
function electing() {
  const core = node("b", { termination: "paxos", acceptors: members });
  const id = idOf("log.acceptors");
  core.receive("z", message(id, { $case: "settle", value: { members } }), 0);
  return { core, id, asked: show(core.drain()) };
}

test("a new leader continues the latest attempt, or aborts if there was none", (t) => {
  for (const [answers, commit] of [
    [[standing(3), standing(3)], false],
    [[standing(3, 1, true), standing(3)], true],
    [[standing(3, 1, true), standing(3, 2, false)], false],
    [[standing(3, 2, true), standing(3, 1, false)], true],
  ]) {
    const { core, id, asked } = electing();
    t.deepEqual(asked, ["a elect 3", "b elect 3", "c elect 3"]);
    core.receive("a", message(id, answers[0]), 1);
    t.deepEqual(core.drain(), [], "one of three is no majority");
    core.receive("b", message(id, answers[1]), 1);
    const attempts = core.drain();
    t.deepEqual(show(attempts), ["a attempt 3", "b attempt 3", "c attempt 3"]);
    t.is(attempts[0].message.kind.value.commit, commit);
    for (const from of ["a", "c"]) core.receive(from, message(id, { $case: "attempted", value: 3 }), 2);
    t.deepEqual(show(core.drain()), [`a outcome ${commit}`, `c outcome ${commit}`, `z outcome ${commit}`]);
    core.receive("y", message(id, { $case: "settle", value: { members } }), 3);
    t.deepEqual(show(core.drain()), [`y outcome ${commit}`]);
  }
});

test("a leader that hears of a higher number uses a higher one of its own, after a while", (t) => {
  const { core, id } = electing();
  core.receive("a", message(id, standing(5)), 1);
  core.advance(99);
  t.deepEqual(core.drain(), []);
  core.advance(100);
  t.deepEqual(show(core.drain()), ["a elect 12", "b elect 12", "c elect 12"]);
  core.receive("a", message(id, standing(12)), 101);
  core.advance(299);
  t.deepEqual(core.drain(), [], "a leader that was outbid waits twice as long");
  core.advance(300);
  t.deepEqual(show(core.drain()), ["b elect 12", "c elect 12"], "only those that have not answered");
});

test("a coordinator that has led before its last vote arrived does not use that number again", (t) => {
  const core = node("a", { termination: "quorum" });
  const id = core.coordinator.begin("", 1_000, 0);
  for (const at of ["b", "c"]) core.coordinator.enlist(id, site(at));
  core.coordinator.commit(id, 0);
  core.receive("a", message(id, { $case: "elect", value: { number: 5, members } }), 1);
  for (const at of ["b", "c"]) core.receive(at, message(id, { $case: "yes", value: false }), 2);
  core.receive("b", message(id, standing(3)), 3);
  core.drain();
  core.advance(102);
  t.deepEqual(show(core.drain()), ["a elect 8", "b elect 8", "c elect 8"]);
});

test("a leader attempts nothing before its own promise is stored, and asks the others in turn to lead", (t) => {
  const { core, id } = electing();
  for (const from of ["a", "c"]) core.receive(from, message(id, standing(3)), 1);
  t.deepEqual(core.drain(), []);
  core.advance(100);
  t.deepEqual(show(core.drain()), ["b elect 3", "a settle true"]);
  core.advance(300);
  t.deepEqual(show(core.drain()), ["b elect 3", "c settle true"]);
  core.receive("b", message(id, standing(3)), 301);
  t.deepEqual(show(core.drain()), ["a attempt 3", "b attempt 3", "c attempt 3"]);
});

test("a member follows the leader with the highest number, and stores that before it answers", (t) => {
  const core = node("b", { termination: "paxos", acceptors: members });
  const id = idOf("log.acceptors");
  const ask = ($case, number) => {
    core.receive("c", message(id, { $case, value: { number, commit: true, members } }), 0);
    return core.drain();
  };
  const [stored] = ask("elect", 4);
  t.deepEqual(stored.records[0].kind.value.standing, { elected: 4, attempt: 0, commit: false });
  for (const request of ["elect", "attempt"]) {
    const effects = ask(request, 3);
    t.deepEqual(sent(effects), [], "the leader with number 4 would count this refusal as a promise");
    t.deepEqual(sent(afterWrites(effects)), [{ to: "c", kind: standing(4) }]);
  }
  const [attempted] = ask("attempt", 4);
  t.deepEqual(attempted.records[0].kind.value.standing, { elected: 4, attempt: 4, commit: true });
  t.deepEqual(show(attempted.whenDurable), ["c attempted 4"]);
});

/** Node b, whose participant has one operation of a transaction and, unless `works`, has voted for it. */
function taking(id, { works = false, ...options } = {}) {
  const core = node("b", options);
  core.participants.work("store", id, 1_000, 0);
  const prepare = { operations: 1, incarnation: 1, participants: [site("b"), site("c")], members: [] };
  if (!works) core.receive("a", message(id, { $case: "prepare", value: prepare }), 0);
  core.participants.prepared("store", id, "yes", 0);
  core.drain();
  return core;
}

test("a participant commits alone only with all its operations, and takes no operation after its vote", (t) => {
  const id = idOf("log");
  const [working, voted] = [taking(id, { works: true }), taking(id)];
  t.deepEqual(
    [
      working.participants.commitAlone("store", id, 2),
      voted.participants.commitAlone("store", id, 1),
      voted.participants.work("store", id, 1_000, 1),
    ],
    [false, false, false],
  );
  t.deepEqual(
    [working, voted].map(({ participants }) => [...participants.unprepared()].length),
    [1, 0],
  );
  t.true(working.participants.commitAlone("store", id, 1));
  working.advance(60_000);
  t.deepEqual(working.drain(), []);
});

test("a later search does not disturb a transaction that is under way, and an operator's decision is repeated after a failure", (t) => {
  const id = idOf("log");
  const core = taking(id, { shared: new Set(["store"]) });
  core.participants.force("store", id, false);
  core.drain();
  core.participants.recovered("store", [{ transaction: id, participants: [] }], 1);
  t.deepEqual(core.drain(), []);
  core.advance(100);
  t.deepEqual(core.drain(), [], "the decision is not durable yet");
  core.participants.forced("store", id);
  core.advance(300);
  t.deepEqual(tasks(core.drain()), ["abort", "abort"]);
});

test("a coordinator takes no operation after the work, and does not answer for another node's transaction", (t) => {
  const { core, id } = committing();
  t.false(core.coordinator.enlist(id, site("d")));
  core.coordinator.commit(id, 3);
  core.receive("b", message(id.replace("a:", "z:"), { $case: "yes", value: true }), 3);
  t.deepEqual(core.drain(), []);
});

test("a participant that has discarded a quorum's record is unsure of it, also without a restart", (t) => {
  const sent = [];
  const arbiters = { membersOf: () => [], mayHaveDiscarded: () => true };
  const age = { node: "b", log: "log", createdAt: 0, arbiters, sharedData: new Set() };
  const messages = new ParticipantMessages(age, ({ message }) => sent.push(message.unsure === true));
  for (const peers of [[], [{ node: "c", name: "store" }]])
    messages.vote({ name: "store", transaction: "a:log:rs:rs", phase: "forced", recovered: false, peers }, 0);
  t.deepEqual(sent, [false, true], "two nodes have no quorum");
});

test("an adopted transaction that has left the replica is dropped without an outcome, and can be adopted again", (t) => {
  const store = new Set(["store"]);
  const prepared = [{ transaction: idOf("log"), participants: [] }];
  const doubtsAfter = (core, listed) => {
    core.participants.recovered("store", listed, 0);
    return [...core.participants.inDoubt()].length;
  };
  const replica = node("b", { shared: store, replicated: store });
  t.deepEqual(
    [prepared, prepared, [], prepared].map((listed) => doubtsAfter(replica, listed)),
    [1, 1, 0, 1],
  );
  t.false(tasks(replica.drain()).includes("abort"));
  const database = node("b", { shared: store });
  t.deepEqual(
    [prepared, []].map((listed) => doubtsAfter(database, listed)),
    [1, 1],
  );
});
