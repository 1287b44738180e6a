import { createTestLog } from "@coterie/log-engine/testing";
import test from "ava";
import { decisionMachine } from "../../src/core/replicated/decision-machine.ts";
import { transactionId } from "../../src/core/transaction-id.ts";
import { afterWrites, type Kind, message, node, sent } from "../support/core.ts";

const id = (serial: number, log = "log.acceptors", startedAt = 1_000): string =>
  transactionId({ node: "a", log, startedAt, serial });

const acceptors = ["x", "y", "z"];
const participants = [
  { node: "b", name: "store" },
  { node: "c", name: "store" },
];
const vote = (readOnly = false): Kind => ({
  $case: "vote",
  value: { participants, readOnly, members: acceptors },
});
const attempted: Kind = { $case: "attempted", value: 1 };

test("Paxos Commit: the coordinator commits once two of three acceptors have accepted the votes", (t) => {
  const a = node("a", { termination: "paxos", acceptors });
  const transaction = a.coordinator.begin("", 1_000, 0);
  for (const site of participants) a.coordinator.enlist(transaction, site);
  a.coordinator.commit(transaction, 0);
  t.deepEqual(
    sent(a.drain()).map(({ kind }) => kind.$case),
    ["prepare", "prepare"],
  );
  a.receive("x", message(transaction, attempted), 1);
  t.deepEqual(a.drain(), [], "one acceptor is not a majority");
  a.receive("y", message(transaction, attempted), 1);
  const decisions = sent(a.drain()).filter(({ kind }) => kind.$case === "decision");
  t.deepEqual(
    decisions.map(({ to }) => to),
    ["b", "c"],
  );
});

test("an acceptor stores the votes once it has all of them, and then reports to the coordinator", (t) => {
  const x = node("x", { termination: "paxos", acceptors });
  x.receive("b", message(id(1), vote()), 1);
  x.receive("b", message(id(1), vote()), 2);
  t.deepEqual(x.drain(), []);
  x.receive("c", message(id(1), vote(true)), 3);
  const [persist, ...others] = x.drain();
  t.deepEqual(others, []);
  t.like(persist, { type: "persist", whenDurable: [{ type: "send", to: "a" }] });
});

test("an acceptor that follows a later leader ignores votes", (t) => {
  const x = node("x", { termination: "paxos", acceptors });
  x.receive("y", message(id(1), { $case: "elect", value: { number: 3, members: acceptors } }), 1);
  x.drain();
  for (const { node: from } of participants) x.receive(from, message(id(1), vote()), 2);
  t.deepEqual(
    sent(afterWrites(x.drain())).map(({ kind }) => kind.$case),
    ["standing"],
  );
});

test("acceptors write nothing for a read-only transaction", (t) => {
  const x = node("x", { termination: "paxos", acceptors });
  for (const { node: from } of participants) x.receive(from, message(id(1), vote(true)), 1);
  t.deepEqual(x.drain(), []);
});

test("after a crash, a participant asks the acceptors for the outcome instead of voting again", (t) => {
  const b = node("b", { termination: "paxos", acceptors, recovered: false });
  b.drain();
  b.participants.recovered("store", [{ transaction: id(1), participants: [] }], 1);
  t.deepEqual(sent(b.drain()), [{ to: "x", kind: { $case: "settle", value: { members: acceptors } } }]);
  b.advance(200);
  t.false(sent(b.drain()).some(({ kind }) => kind.$case === "vote"));
});

test("an acceptor discards completed transactions first", (t) => {
  const x = node("x", { termination: "paxos", acceptors, membershipsMax: 6 });
  const at = (serial: number) => id(serial, "log.acceptors", 1_000 + serial);
  const learn = (serial: number) =>
    x.receive("a", message(at(serial), { $case: "outcome", value: true }), serial);
  const isRemembered = (serial: number): boolean => {
    x.drain();
    x.receive("b", message(at(serial), vote()), 100);
    return sent(x.drain()).some(({ kind }) => kind.$case === "outcome" && kind.value);
  };
  learn(0);
  for (let serial = 1; serial <= 12; serial++) {
    learn(serial);
    const transactions = [at(serial)];
    x.receive("a", message(at(serial), { $case: "followed", value: { transactions } }), serial);
  }
  t.true(isRemembered(0), "a participant may still be in doubt about it");
  t.false(isRemembered(1));
  t.true(isRemembered(12));
});

test("the first decision in a replicated log holds, also after it is discarded", async (t) => {
  await using log = await createTestLog(decisionMachine(4));
  const decide = (transaction: string, commit: boolean, ended: string[] = []) =>
    log.propose({ transaction, commit, ended });
  const at = (serial: number, startedAt = serial) => id(serial, "log.replicas", startedAt);
  t.true(await decide(at(1), true));
  t.true(await decide(at(1), false));
  t.false(await decide(at(2), false));
  t.false(await decide(at(2), true));
  // Completed: only late requests can follow.
  t.true(await decide(at(3), true, [at(1)]));
  t.true(await decide(at(1), false));
  for (let serial = 4; serial < 12; serial++) await decide(at(serial), false);
  const { commits, aborts } = await log.read(null);
  t.is(commits, 1);
  t.true(aborts <= 4);
  t.false(await decide(at(2), true), "discarded, and too old to be committed");
  t.true(await decide(at(3), false), "a commit is kept until all participants have confirmed it");
});

test("a node asks the members of a replicated log in turn, starting with itself", (t) => {
  const y = node("y", { termination: "replicated", voters: acceptors, recovered: false });
  y.drain();
  const transaction = id(1, "log.replicas");
  y.participants.recovered("store", [{ transaction, participants: [] }], 0);
  const asked: string[] = [];
  for (let now = 0; now < 5_000; now += 50) {
    y.advance(now);
    for (const { to, kind } of sent(y.drain())) if (kind.$case === "decide") asked.push(to);
  }
  t.deepEqual(asked.slice(0, 4), ["y", "z", "x", "y"]);
});

test("Paxos Commit: a coordinator counts no acceptor with a new folder", (t) => {
  const commitsWith = (unsure) => {
    const a = node("a", { termination: "paxos", acceptors });
    const transaction = a.coordinator.begin("", 1_000, 0);
    for (const site of participants) a.coordinator.enlist(transaction, site);
    a.coordinator.commit(transaction, 0, 5_000);
    a.receive("x", message(transaction, attempted), 1);
    a.receive("y", { ...message(transaction, attempted), unsure }, 1);
    return sent(a.drain()).some(({ kind }) => kind.$case === "decision");
  };
  t.deepEqual([false, true].map(commitsWith), [true, false]);
});

/** The first leader numbers of an acceptor that is outbid again and again. */
function numbersOf(name: string, list: string): number[] {
  const core = node(name, { termination: "paxos", acceptors: [...list] });
  core.receive("b", message(id(1), { $case: "settle", value: { members: [...list] } }), 0);
  return Array.from({ length: 4 }, () => {
    const { number } = sent(core.drain()).findLast(({ kind }) => kind.$case === "elect").kind.value;
    const value = { elected: number + 1, attempt: 0, commit: false };
    core.receive("w", message(id(1), { $case: "standing", value }), 0);
    core.advance(core.deadline);
    return number;
  });
}

test("acceptors share no leader number in any order, nor with 1.1.0 in the same order", (t) => {
  const owners = new Map();
  for (const list of ["xyz", "xzy", "yxz", "yzx", "zxy", "zyx"])
    for (const name of list)
      for (const number of numbersOf(name, list)) {
        t.is(owners.get(number) ?? name, name);
        owners.set(number, name);
        t.is(list[(number - 2) % 3], name, "the owner of this number in 1.1.0");
      }
});

test("an acceptor promises a number to only one leader, also after a restart", (t) => {
  const elect = (core, from, number) => {
    core.receive(from, message(id(1), { $case: "elect", value: { number, members: acceptors } }), 1);
    return sent(afterWrites(core.drain()))[0].kind.value.elected;
  };
  const x = node("x", { termination: "paxos", acceptors });
  t.deepEqual([elect(x, "y", 5), elect(x, "y", 5), elect(x, "z", 5)], [5, 5, 6]);
  t.deepEqual([elect(x, "y", 13), elect(x, "z", 4)], [13, 14], "z would count a refusal that names 13");
  const standing = { elected: 5, attempt: 0, commit: false };
  const memberships = [{ transaction: id(1), members: acceptors, standing, decided: false }];
  const restarted = node("x", { termination: "paxos", acceptors, memberships });
  t.deepEqual([elect(restarted, "z", 5), elect(restarted, "z", 14)], [6, 14]);
});

test("Paxos Commit: a coordinator resumes its waiting transactions only when it learns something new", (t) => {
  const a = node("a", { termination: "paxos", acceptors });
  let resumed = 0;
  a.coordinator.resume = () => void resumed++;
  for (const value of [0, 0, 5, 5])
    for (const from of acceptors) a.receive(from, message("", { $case: "decidesSince", value }), 0);
  t.is(resumed, 1);
});

test("Paxos Commit: a participant learns that a majority of the acceptors may have discarded its transaction", (t) => {
  const b = node("b", { termination: "paxos", acceptors, recovered: false });
  b.participants.recovered("store", [{ transaction: id(1) }], 0);
  const [request] = sent(b.drain());
  const reports = acceptors.map((name) => {
    const acceptor = node(name, { termination: "paxos", acceptors, horizon: 2_000 });
    acceptor.receive("b", message(id(1), request!.kind), 0);
    for (const effect of acceptor.drain()) if (effect.type === "send") b.receive(name, effect.message, 0);
    return b.drain().some(({ type }) => type === "unanswerable");
  });
  t.deepEqual(reports, [false, true, true]);
});
