import test from "ava";
import { transactionId } from "../src/core/transaction-id.ts";
import { message, newCore, node, sent } from "./support/core.ts";

const acceptors = ["x", "y", "z"];
const idOf = (serial) =>
  transactionId({ node: "a", log: "log.acceptors", startedAt: 1_000 + serial, serial });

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
  t.deepEqual(core.drain(), []);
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
    return sent(core.drain()).map(({ kind }) => kind.$case);
  };
  answersTo(0, 9);
  for (let serial = 1; serial <= 12; serial++)
    core.receive("a", message(idOf(serial), { $case: "outcome", value: true }), 0);
  t.deepEqual(
    [0, 1, 12].map((serial) => answersTo(serial, 3)),
    [["standing"], [], ["outcome"]],
  );
});
