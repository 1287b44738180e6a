import { Log } from "@coterie/log-engine";
import { defaultLeaderOptions } from "@coterie/replication/internal";
import test from "ava";
import { agreesUpTo } from "../src/core/synchronisation.ts";
import { Cores, commands, type Envelope } from "./support/cores.ts";

const ids = ["a", "b", "c"];
const between =
  (...those: readonly string[]) =>
  ({ from, to }: { from: string; to: string }): boolean =>
    those.includes(from) && those.includes(to);
const kindOf = ({ message }: Envelope): string | undefined => message.body?.$case;

/** Cuts the leader off, and lets one member be the first to notice. */
function lookFrom(cores: Cores, id: string): void {
  cores.now += 10_000;
  cores.get(id).core.advance(cores.now);
  cores.drain(id);
}

test("the asking member leads if no other has a newer history, and its proposals are delivered everywhere", (t) => {
  const cores = new Cores(ids);
  const a = cores.elect("a");
  t.is(a.is.role, "leader");
  t.is(a.is.term, 1);
  cores.propose("a", "x");
  cores.propose("b", "y");
  cores.settle();
  cores.timeout("a");
  cores.settle();
  for (const id of ids) t.deepEqual(commands(cores.get(id)), ["x", "y"]);
});

test("the member with the latest history leads: the highest epoch, then the longest log", (t) => {
  const five = ["a", "b", "c", "d", "e"];
  const cores = new Cores(five);
  cores.remember("a", [1, 1, 1, 1]);
  cores.remember("b", [1, 2]);
  cores.elect("c");
  t.is(cores.leader?.id, "b");
  for (const id of five) t.is(cores.get(id).is.log.lastIndex, 3, "all have its history and NEWLEADER");
});

test("a candidate that finds a newer history in discovery asks that member to lead", (t) => {
  const cores = new Cores(ids);
  cores.remember("a", [1]);
  cores.remember("b", [1, 1]);
  cores.remember("c", [1, 1]);
  cores.now += 10_000;
  // As if all members had had the same history as a.
  cores.get("a").core.receive("b", { term: 1, body: { $case: "timeoutNow", value: {} } }, cores.now);
  cores.drain("a");
  cores.settle((mail) => kindOf(mail) === "newEpoch" || kindOf(mail) === "ackEpoch");
  t.is(cores.get("a").is.role, "follower");
  cores.settle();
  t.regex(cores.leader!.id, /b|c/);
  t.is(cores.get("a").is.log.lastIndex, 3);
});

test("an epoch is promised to one leader only, and never begins twice", (t) => {
  const cores = new Cores(["a", "b", "c", "d", "e"]);
  for (const id of ["a", "b"]) {
    cores.now += 10_000;
    cores.get(id).core.receive("c", { term: 0, body: { $case: "timeoutNow", value: {} } }, cores.now);
    cores.drain(id);
  }
  cores.settle();
  const leaders = ["a", "b"].filter((id) => cores.get(id).is.role === "leader");
  t.is(leaders.length, 1);
  const { term } = cores.get(leaders[0]!).is;
  cores.settle();
  const next = cores.elect("e");
  t.true(next.is.term > term);
});

test("a member that was down begins an epoch later than those of the others", (t) => {
  const cores = new Cores(ids);
  cores.remember("b", [], 7);
  cores.remember("c", [], 7);
  t.is(cores.elect("a").is.term, 8);
});

test("a leader broadcasts only after it has delivered the transactions of earlier epochs", (t) => {
  const cores = new Cores(ids);
  cores.elect("a");
  cores.propose("a", "x");
  cores.settle(between("a", "b"));
  cores.drop();
  lookFrom(cores, "b");
  cores.settle((mail) => between("b", "c")(mail) && kindOf(mail) !== "appendResponse");
  const b = cores.get("b");
  t.is(b.is.role, "leader");
  cores.propose("b", "y");
  const entries = b.is.log.lastIndex;
  t.is(b.is.log.term(entries), b.is.term);
  t.is(entries, 3, "its history ends with NEWLEADER");
  cores.settle(between("b", "c"));
  t.deepEqual(commands(b), ["x", "y"]);
});

test("proposals of a member keep their order when the leader changes", (t) => {
  const cores = new Cores(ids);
  cores.elect("a");
  cores.settle();
  for (const text of ["1", "2"]) cores.propose("c", text);
  cores.drop();
  lookFrom(cores, "b");
  cores.settle(between("b", "c"));
  cores.propose("c", "3");
  for (let i = 0; i < 4; i++) {
    cores.timeout("b");
    cores.settle(between("b", "c"));
  }
  t.deepEqual(commands(cores.get("b")), ["1", "2", "3"]);
});

test("a follower is synchronised from the last transaction that its history shares with the leader's", (t) => {
  const log = new Log();
  for (const [i, term] of [1, 1, 1, 3, 3].entries())
    log.append({ index: i + 1, term, kind: 0, time: 0, origin: "a", id: i, data: new Uint8Array() });
  const agreed = (epoch: number, index: number): number => agreesUpTo(log, { epoch, index });
  t.is(agreed(1, 2), 2);
  t.is(agreed(3, 5), 5);
  t.is(agreed(2, 4), 3);
  t.is(agreed(1, 9), 3);
  t.is(agreed(0, 0), 0);
  log.compact(3);
  t.is(agreed(1, 2), 2);
  t.is(agreed(1, 3), 3);
});

test("a new group does not wait for an election timeout, and a member that has restarted does", (t) => {
  const cores = new Cores(ids);
  cores.timeout("a");
  cores.settle();
  t.is(cores.leader?.id, "a");
  t.true(cores.now < defaultLeaderOptions.electionTimeoutMs / 2);
  cores.restart("b");
  const restartedAt = cores.now;
  cores.drop();
  cores.timeout("b");
  t.true(cores.now - restartedAt >= defaultLeaderOptions.electionTimeoutMs);
});

/** Asks a member to follow this member into an epoch, and returns its answer. */
function offerEpoch(cores: Cores, from: string, to: string, term: number, transfer = false) {
  cores.drop();
  const value = { transfer, lastIndex: 9, lastTerm: 9 };
  cores.receive({ from, to, message: { term, transferTerm: 1, body: { $case: "newEpoch", value } } });
  const answer = cores.network.find((mail) => mail.to === from && kindOf(mail) === "ackEpoch")?.message;
  return answer?.body?.$case === "ackEpoch"
    ? { term: answer.term, granted: answer.body.value.granted }
    : undefined;
}

test("a member that hears its leader only follows others into an epoch if the leader wants it", (t) => {
  const cores = new Cores(ids);
  cores.elect("a");
  t.is(offerEpoch(cores, "c", "b", 5), undefined);
  t.is(cores.get("b").is.term, 1);
  t.deepEqual(
    offerEpoch(cores, "c", "b", 0),
    { term: 1, granted: false },
    "an earlier epoch is refused at once",
  );
  t.deepEqual(offerEpoch(cores, "c", "b", 5, true), { term: 5, granted: true });
  t.deepEqual(offerEpoch(cores, "c", "b", 5), { term: 5, granted: true }, "its answer may have been lost");
  t.not(offerEpoch(cores, "a", "b", 5)?.granted, true, "the epoch has another leader");
  cores.now += 10_000;
  t.deepEqual(offerEpoch(cores, "a", "b", 6), { term: 6, granted: true }, "the leader is silent");
});

test("a member without a leader asks the others at once, and then less and less often", (t) => {
  const cores = new Cores(ids);
  for (const [least, most] of [
    [0, 100],
    [100, 200],
    [300, 400],
  ] as const) {
    const before = cores.now;
    cores.timeout("a");
    cores.drop();
    t.true(cores.now - before >= least && cores.now - before <= most, `${cores.now - before} ms`);
  }
});

test("a leader's candidate that cannot lead says so, and an answer of an earlier epoch has no effect", (t) => {
  const cores = new Cores(ids, { witness: "c" });
  cores.elect("a");
  cores.drop();
  cores.receive({ from: "a", to: "c", message: { term: 1, body: { $case: "timeoutNow", value: {} } } });
  t.deepEqual(cores.network.map(kindOf), ["transferRefused"]);
  cores.drop();
  const late = { granted: true, history: { epoch: 9, index: 9 } };
  cores.receive({ from: "b", to: "a", message: { term: 0, body: { $case: "ackEpoch", value: late } } });
  t.is(cores.get("a").is.role, "leader");
  t.deepEqual(cores.network, []);
});

test("a proposal that a snapshot may contain has an unknown outcome, and so have all after it", (t) => {
  const cores = new Cores(ids);
  cores.elect("a");
  cores.settle();
  for (const text of ["1", "2"]) cores.propose("c", text);
  cores.drop();
  for (let i = 0; i < 3; i++) cores.propose("a", "x");
  cores.settle(between("a", "b"));
  cores.timeout("a");
  cores.settle(between("a", "b"));
  cores.takeSnapshot("a");
  cores.installSnapshot("a", "b");
  cores.installSnapshot("a", "c");
  const unknown = (id: string) =>
    cores.get(id).own.flatMap((effect) => (effect.type === "outcome-unknown" ? [effect.ids.length] : []));
  t.deepEqual([unknown("b"), unknown("c")], [[], [2]]);
});

test("proposals that wait behind a lost one are lost with it, and go on if no earlier one is lost", (t) => {
  for (const [earlier, unknown, delivered] of [
    [["1"], [2], ["later"]],
    [[], [], ["2", "later"]],
  ]) {
    const cores = new Cores(ids);
    cores.elect("a");
    for (const text of earlier) cores.propose("c", text);
    cores.drop();
    cores.get("a").core.transferLeadership("b", cores.now);
    cores.drain("a");
    cores.settle(between("a", "b"));
    // c learns of the new epoch, but has not delivered its first transaction.
    cores.deliver((mail) => mail.to === "c" && kindOf(mail) === "newEpoch");
    cores.drop();
    cores.propose("c", "2");
    cores.takeSnapshot("b");
    cores.installSnapshot("b", "c");
    cores.propose("c", "later");
    for (let i = 0; i < 3; i++) {
      cores.timeout("b");
      cores.settle();
    }
    const lost = cores
      .get("c")
      .own.flatMap((one) => (one.type === "outcome-unknown" ? [one.ids.length] : []));
    t.deepEqual([lost, commands(cores.get("b"))], [unknown, delivered]);
  }
});
