import test from "ava";
import { originOf, transactionId } from "../../src/core/transaction-id.ts";
import { type Kind, message, node, sent, tasks } from "../support/core.ts";

const yes: Kind = { $case: "yes", value: true };
const done: Kind = { $case: "done", value: { heuristic: false } };
const decision = (value: boolean): Kind => ({ $case: "decision", value });
const prepare = (operations = 1, incarnation = 1): Kind => ({
  $case: "prepare",
  value: {
    operations,
    incarnation,
    participants: [
      { node: "b", name: "store" },
      { node: "c", name: "store" },
    ],
    members: [],
  },
});

/** A transaction of node a with work at b and c, at the point where it has asked for their votes. */
function voting() {
  const a = node("a");
  const id = a.coordinator.begin("", 1_000, 0);
  for (const site of ["b", "c"]) {
    a.coordinator.enlist(id, { node: site, name: "store" });
    a.coordinator.operationDone(id, { node: site, name: "store" }, 1);
  }
  a.coordinator.commit(id, 0);
  return { a, id, asked: sent(a.drain()) };
}

/** A transaction of node a with one operation at b. */
const foreign = transactionId({ node: "a", log: "log", startedAt: 1_000, serial: 1 });
function working() {
  const b = node("b");
  b.participants.work("store", foreign, 1_000, 0);
  return b;
}

test("a transaction with two participants costs one write of the coordinator and eight messages", (t) => {
  const { a, id, asked } = voting();
  t.deepEqual(
    asked.map(({ to, kind }) => [to, kind.$case]),
    [
      ["b", "prepare"],
      ["c", "prepare"],
    ],
  );
  a.receive("b", message(id, yes), 1);
  t.deepEqual(a.drain(), []);
  a.receive("c", message(id, yes), 1);
  // The decision must be durable before it is sent.
  const [persist, ...others] = a.drain();
  t.deepEqual(others, []);
  t.like(persist, { type: "persist", whenDurable: [{ type: "decided", transaction: id }] });
  a.coordinator.decided(id, 2);
  t.deepEqual(sent(a.drain()), [
    { to: "b", kind: decision(true) },
    { to: "c", kind: decision(true) },
  ]);
  a.receive("b", message(id, done), 3);
  a.receive("c", message(id, done), 3);
  const [ended, ...more] = a.drain();
  t.like(ended, { type: "ended", ending: { status: "committed", unfinished: [] } });
  t.deepEqual(more, []);
  // The end of the transaction is not urgent, so it is written later, or together with another decision.
  a.advance(5_000);
  t.like(a.drain()[0], { type: "persist", whenDurable: [] });
  t.is(a.deadline, Number.POSITIVE_INFINITY);
});

test("an abort writes nothing, and later requests are answered with abort", (t) => {
  const { a, id } = voting();
  a.receive("b", message(id, yes), 1);
  a.receive("c", message(id, { $case: "no", value: { reason: "full", conflict: false } }), 1);
  const effects = a.drain();
  t.deepEqual(sent(effects), [{ to: "b", kind: decision(false) }]);
  t.false(effects.some(({ type }) => type === "persist"));
  t.like(effects.at(-1), { ending: { status: "aborted", reason: "refused", participant: { node: "c" } } });
  a.receive("b", message(id, yes), 2);
  t.deepEqual(sent(a.drain()), [{ to: "b", kind: decision(false) }]);
});

test("a coordinator that has lost its log does not guess the outcome", (t) => {
  const a = node("a", { log: "new" });
  a.receive("b", message(foreign, yes), 1);
  t.deepEqual(
    a.drain().map(({ type }) => type),
    ["unanswerable"],
  );
});

test("a timeout can abort a transaction before the decision, but not after it", (t) => {
  const early = voting();
  t.like(early.a.coordinator.giveUp(early.id, "timeout"), { status: "aborted", reason: "timeout" });
  const { a, id } = voting();
  a.receive("b", message(id, yes), 1);
  a.receive("c", message(id, yes), 1);
  a.drain();
  t.like(a.coordinator.giveUp(id, "timeout"), { status: "in-doubt" });
  a.coordinator.decided(id, 2);
  a.receive("b", message(id, done), 3);
  t.like(a.coordinator.giveUp(id, "timeout"), {
    status: "committed",
    unfinished: [{ node: "c", name: "store" }],
  });
  t.deepEqual(
    sent(a.drain()).filter(({ kind }) => kind.$case === "decision" && !kind.value),
    [],
  );
});

test("requests for votes are repeated with growing pauses until they are answered", (t) => {
  const { a, id } = voting();
  a.receive("b", message(id, yes), 1);
  const times: number[] = [];
  for (let now = 0; now < 5_000; now += 10) {
    if (now < a.deadline) continue;
    a.advance(now);
    for (const { to } of sent(a.drain())) {
      t.is(to, "c");
      times.push(now);
    }
  }
  t.deepEqual(times, [100, 300, 700, 1_500, 3_100, 4_700]);
});

test("a single local participant commits in one phase, unless the transaction has a key", (t) => {
  const a = node("a");
  const local = { node: "a", name: "store" };
  const alone = a.coordinator.begin("", 1_000, 0);
  a.coordinator.enlist(alone, local);
  a.coordinator.commit(alone, 0);
  t.deepEqual(
    a.drain().map(({ type }) => type),
    ["commit-alone"],
  );
  const keyed = a.coordinator.begin("order 1", 1_000, 0);
  a.coordinator.enlist(keyed, local);
  a.coordinator.commit(keyed, 0);
  t.deepEqual(
    sent(a.drain()).map(({ kind }) => kind.$case),
    ["prepare"],
  );
});

test("a participant that has lost a part of the work votes no", (t) => {
  for (const request of [prepare(2, 1), prepare(1, 2)]) {
    const b = working();
    b.drain();
    b.receive("a", message(foreign, request), 1);
    const effects = b.drain();
    t.deepEqual(tasks(effects), ["abort"]);
    t.is(sent(effects)[0]!.kind.$case, "no");
  }
  const fresh = node("b");
  fresh.receive("a", message(foreign, prepare()), 1);
  t.is(sent(fresh.drain())[0]!.kind.$case, "no");
});

test("an abort that arrives before the work and before prepare stops both", (t) => {
  const b = node("b");
  b.receive("a", message(foreign, decision(false)), 1);
  t.false(b.participants.work("store", foreign, 1_000, 2));
  b.receive("a", message(foreign, prepare()), 3);
  t.is(sent(b.drain())[0]!.kind.$case, "no");
});

test("an abort that arrives during prepare is carried out afterwards", (t) => {
  const b = working();
  b.receive("a", message(foreign, prepare()), 1);
  b.drain();
  b.receive("a", message(foreign, decision(false)), 2);
  t.deepEqual(b.drain(), []);
  b.participants.prepared("store", foreign, "yes", 3);
  const effects = b.drain();
  t.deepEqual(tasks(effects), ["abort"]);
  t.deepEqual(sent(effects), []);
});

test("a participant without news from the coordinator aborts, unless it has prepared", (t) => {
  const silent = working();
  silent.advance(1_000);
  t.deepEqual(tasks(silent.drain()), ["abort"]);
  const prepared = working();
  prepared.receive("a", message(foreign, prepare()), 1);
  prepared.participants.prepared("store", foreign, "yes", 2);
  prepared.drain();
  for (let now = 0; now < 100_000; now += 1_000) prepared.advance(now);
  t.deepEqual(tasks(prepared.drain()), []);
  t.is([...prepared.participants.inDoubt()].length, 1);
});

test("an in-doubt participant asks the others, and one that has not voted aborts and says so", (t) => {
  const b = working();
  b.receive(
    "a",
    message(foreign, { $case: "prepare", value: { ...prepare().value, incarnations: [1, 1] } }),
    1,
  );
  b.participants.prepared("store", foreign, "yes", 2);
  b.drain();
  b.advance(1_000);
  b.advance(2_000);
  const requests = b.drain().filter(({ message }) => message?.kind.$case === "ask");
  t.deepEqual(sent(requests), [{ to: "c", kind: { $case: "ask", value: "store" } }]);

  // This one may have voted before its restart, and a late copy of the operation has begun the work again.
  const restarted = node("c", { incarnation: 2 });
  restarted.participants.work("store", foreign, 10_000, 0);
  restarted.receive("b", requests[0].message, 3);
  restarted.participants.followed("store", foreign, 4);
  restarted.receive("b", requests[0].message, 5);
  t.deepEqual(sent(restarted.drain()), []);
  restarted.receive("a", message(foreign, decision(false)), 6);
  restarted.receive("b", requests[0].message, 7);
  t.deepEqual(sent(restarted.drain()), [{ to: "b", kind: decision(false) }], "it passes a decision on");

  const c = node("c");
  c.participants.work("store", foreign, 10_000, 0);
  c.receive("b", requests[0].message, 3);
  const effects = c.drain();
  t.deepEqual(tasks(effects), ["abort"]);
  t.deepEqual(sent(effects), [{ to: "b", kind: decision(false) }]);
  c.receive("a", message(foreign, prepare()), 4);
  t.is(sent(c.drain())[0]!.kind.$case, "no");

  b.receive("c", message(foreign, decision(false)), 5);
  t.deepEqual(tasks(b.drain()), ["abort"]);
});

test("a repeated decision is confirmed again, but only after the participant has recovered", (t) => {
  const b = node("b", { recovered: false });
  b.receive("a", message(foreign, decision(true)), 1);
  t.deepEqual(b.drain(), []);
  b.participants.recovered("store", [{ transaction: foreign, participants: [] }], 2);
  t.deepEqual(sent(b.drain()), [{ to: "a", kind: yes }]);
  b.receive("a", message(foreign, decision(true)), 3);
  t.deepEqual(tasks(b.drain()), ["commit"]);
  b.participants.followed("store", foreign, 3);
  b.receive("a", message(foreign, decision(true)), 4);
  t.deepEqual(sent(b.drain()), [
    { to: "a", kind: done },
    { to: "a", kind: done },
  ]);
});

test("an operator's decision is stored first, and later compared with the coordinator's", (t) => {
  for (const truth of [true, false]) {
    const b = working();
    b.receive("a", message(foreign, prepare()), 1);
    b.participants.prepared("store", foreign, "yes", 2);
    b.drain();
    t.true(b.participants.force("store", foreign, true));
    const [persist, ...others] = b.drain();
    t.like(persist, { type: "persist", whenDurable: [{ type: "forced" }] });
    t.deepEqual(others, []);
    b.participants.forced("store", foreign);
    t.deepEqual(tasks(b.drain()), ["commit"]);
    b.participants.followed("store", foreign, 3);
    b.drain();
    b.receive("a", message(foreign, decision(truth)), 3);
    const effects = b.drain();
    t.is(
      effects.some(({ type }) => type === "damage"),
      !truth,
    );
    t.deepEqual(sent(effects), truth ? [{ to: "a", kind: done }] : []);
    t.false(b.participants.force("store", foreign, false));
  }
});

test("an id names its coordinator, and invalid ids are recognized", (t) => {
  t.deepEqual(originOf(foreign), { node: "a", log: "log", startedAt: 1_000, serial: 1 });
  for (const id of ["", "a", "a:b:c", "a::1:2", "a:b:1:2:3"]) t.is(originOf(id), undefined);
});

test("a participant that an operator has overruled tells the others the coordinator's decision", (t) => {
  const b = working();
  b.receive("a", message(foreign, prepare()), 1);
  b.participants.prepared("store", foreign, "yes", 2);
  b.participants.force("store", foreign, false);
  b.participants.followed("store", foreign, 3);
  b.receive("a", message(foreign, decision(true)), 4);
  b.drain();
  b.receive("c", message(foreign, { $case: "ask", value: "store" }), 5);
  t.deepEqual(sent(b.drain()), [{ to: "c", kind: decision(true) }]);
});
