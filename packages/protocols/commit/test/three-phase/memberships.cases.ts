import test from "ava";
import { sendTo } from "../../src/core/effects.ts";
import { transactionId } from "../../src/core/transaction-id.ts";
import { afterWrites, message, newCore, node, sent } from "../support/core.ts";
import { CoreNetwork } from "../support/core-network.ts";

const acceptors = ["x", "y", "z"];
const idOf = (serial) =>
  transactionId({ node: "a", log: "log.acceptors", startedAt: 1_000 + serial, serial });

const unknownTo = (to, id) => sendTo(to, id, { $case: "unknown", value: false }, "", { unsure: true });

test("an acceptor that has discarded decisions takes part in no election about transactions of that time", (t) => {
  const core = node("x", { termination: "paxos", acceptors, membershipsMax: 6 });
  for (let serial = 0; serial <= 12; serial++) {
    core.receive("a", message(idOf(serial), { $case: "outcome", value: true }), serial);
    const followed = { $case: "followed", value: { transactions: [idOf(serial)] } };
    // Some participants have not carried out the first decision yet.
    if (serial > 0) core.receive("a", message(idOf(serial), followed), serial);
  }
  core.drain();
  core.advance(5_000);
  const records = core.drain()[0].records.map(({ kind }) => kind);
  const last = records.findLastIndex(({ $case }) => $case === "horizon");
  t.true(
    records.slice(last).some(({ value }) => value.transaction === idOf(0)),
    "a decision that is still needed is stored again",
  );
  const elect = { $case: "elect", value: { number: 3, members: acceptors } };
  core.receive("y", message(idOf(1), elect), 5_000);
  t.deepEqual(core.drain(), [unknownTo("y", idOf(1))]);
  core.receive("y", message(idOf(0), elect), 5_000);
  t.deepEqual(sent(core.drain()), [{ to: "y", kind: { $case: "outcome", value: true } }]);
  core.receive("y", message(idOf(99), elect), 5_000);
  t.is(core.drain()[0].type, "persist", "it takes part in a later one");
});

test("a coordinator reports each phase of a transaction", (t) => {
  const steps = [];
  const core = newCore("a", { observe: (_, state) => steps.push(state) });
  const id = core.coordinator.begin("", 1_000, 0);
  core.coordinator.enlist(id, { node: "b", name: "store" });
  core.coordinator.commit(id, 0);
  core.receive("b", message(id, { $case: "yes", value: true }), 1);
  core.coordinator.decided(id, 2);
  t.deepEqual(steps, ["working", "voting", "deciding", "committing"]);
});

test("an acceptor whose coordinators never report an end discards old decisions, but nothing that is undecided", (t) => {
  const core = node("x", { termination: "paxos", acceptors, membershipsMax: 6 });
  const answersTo = (serial, number) => {
    core.drain();
    core.receive("y", message(idOf(serial), { $case: "elect", value: { number, members: acceptors } }), 0);
    const effects = core.drain();
    return sent(serial === 0 ? afterWrites(effects) : effects).map(({ kind }) => kind.$case);
  };
  answersTo(0, 9);
  for (let serial = 1; serial <= 12; serial++)
    core.receive("a", message(idOf(serial), { $case: "outcome", value: true }), 0);
  t.deepEqual(
    [0, 1, 12].map((serial) => answersTo(serial, 3)),
    [["standing"], ["unknown"], ["outcome"]],
  );
});

test("after many refused transactions, a majority still finishes a three-phase commit", (t) => {
  const network = new CoreNetwork(acceptors, { termination: "quorum", membershipsMax: 6 });
  network.vote = () => ({ reason: "no", conflict: true });
  for (let count = 0; count < 8; count++) {
    network.run(100);
    network.begin("x", acceptors);
  }
  network.run(100);
  network.vote = () => "yes";
  const id = network.begin("x", acceptors);
  const stateAt = (site) => network.states.get(site).get(id);
  network.run(100, () => stateAt("z") === "prepared");
  network.crash("z");
  network.run(100);
  network.crash("x");
  network.start("z");
  network.run(60_000);
  t.deepEqual(["y", "z"].map(stateAt), ["committed", "committed"]);
});

test("the nodes of a three-phase commit discard read-only transactions, but not a decision that is still needed", (t) => {
  const network = new CoreNetwork(acceptors, { termination: "quorum", membershipsMax: 6 });
  const y = network.cores.get("y");
  const needed = transactionId({ node: "a", log: "log", startedAt: 1, serial: 0 });
  y.receive("a", message(needed, { $case: "outcome", value: true }), 0);
  network.vote = () => "read-only";
  const [first] = Array.from({ length: 12 }, () => {
    network.run(2_000);
    return network.begin("x", acceptors);
  });
  t.is(network.endings.get(first).status, "committed");
  const effectsOf = (id) => {
    y.receive("z", message(id, { $case: "elect", value: { number: 4, members: acceptors } }), network.now);
    return y.drain();
  };
  t.deepEqual(effectsOf(first), [unknownTo("z", first)]);
  t.deepEqual(sent(effectsOf(needed)), [{ to: "z", kind: { $case: "outcome", value: true } }]);
});

test("a coordinator presumes no abort if the participant may have discarded its record of a quorum", (t) => {
  const site = (node) => ({ node, name: "store" });
  const decisionFor = (startedAt, participants, termination = "quorum") => {
    const transaction = transactionId({ node: "a", log: "log", startedAt, serial: 1 });
    const b = node("b", { termination, horizon: 1_000, recovered: false });
    b.participants.recovered("store", [{ transaction, participants }], 0);
    const a = node("a", { termination, firstSerial: 2 });
    a.receive("b", b.drain()[0].message, 0);
    return sent(a.drain())[0]?.kind.value;
  };
  t.is(decisionFor(1_000, undefined), undefined);
  t.is(decisionFor(1_000, [site("c")]), undefined);
  t.false(decisionFor(1_001, undefined), "the participant has discarded nothing of that age");
  t.false(decisionFor(1_000, [site("a")]), "two nodes have no quorum");
  t.false(decisionFor(1_000, []), "the participant is the only one");
  t.false(decisionFor(1_000, undefined, "coordinator"));
});

test("a participant remembers that its transaction has no quorum, although it has discarded records of that age", (t) => {
  const transaction = transactionId({ node: "a", log: "log", startedAt: 1_000, serial: 1 });
  const participants = ["b", "c"].map((node) => ({ node, name: "store" }));
  const b = node("b", { termination: "quorum", horizon: 1_000 });
  b.participants.work("store", transaction, 100, 0);
  const value = { operations: 1, incarnation: 1, participants, members: [] };
  b.receive("a", message(transaction, { $case: "prepare", value }), 0);
  b.drain();
  b.participants.prepared("store", transaction, "yes", 0);
  const a = node("a", { termination: "quorum", firstSerial: 2 });
  a.receive("b", b.drain()[0].message, 0);
  t.deepEqual(sent(a.drain()), [{ to: "b", kind: { $case: "decision", value: false } }]);
});
