import { candidate, ids, kind, tell, testPromises } from "@coterie/consensus-suites/test/promises";
import { Members } from "@coterie/log-engine";
import test from "ava";
import { ballotOf, ballotStep, nextBallot } from "../../src/core/log/ballots.ts";
import { Cores, commands } from "../support/cores.ts";

testPromises(Cores, {
  poll: "poll",
  polled: "polled",
  prepare: "prepare",
  promise: "promise",
  emptyLog: { lastIndex: 0, lastTerm: 0 },
});

test("all voters, old and new, get different ballots above the one seen, ordered by priority", (t) => {
  const member = (id, priority = 0) => ({ id, address: "", priority });
  const voters = [member("c", 5), member("d")];
  const members = new Members(0, { voters, outgoing: [member("b"), member("a")], learners: [] });
  const seen = 4 * ballotStep - 1;
  const ballots = ["a", "b", "c", "d"].map((id) => ballotOf(nextBallot(seen, id, members)));
  t.deepEqual(
    ballots.map(({ number, node }) => [number, node]),
    [1, 2, 3, 4].map((node) => [4, node]),
  );
  t.deepEqual([ballots[2].priority, ballots[3].priority], [255, 254]);
});

test("a candidate borrows in several messages, from the point where its log differs", (t) => {
  const [first, second, third, fourth] = [1, 2, 3, 4].map((number) => number * ballotStep + 1);
  const cores = new Cores(ids, { messageBytesMax: 1, logCacheBytes: 1 });
  const furthest = [first, first, second, second, fourth, fourth];
  cores.remember("a", furthest);
  cores.remember("b", [first]);
  cores.remember("c", [first, third, third, third, third, third, third]);
  const c = cores.elect("c");
  t.is(c.is.role, "leader");
  for (const id of ids)
    t.deepEqual(
      furthest.map((_, i) => cores.get(id).entry(i + 1).term),
      furthest,
    );
  t.is(c.is.commitIndex, 7);
});

test("a longer log with an earlier ballot is not borrowed", (t) => {
  const cores = new Cores(ids);
  cores.remember("a", [65_793, 131_330]);
  const a = candidate(cores, "a");
  tell(cores, "b", "a", a.is.term, "promise", { granted: true, lastIndex: 9, lastTerm: 65_793 });
  t.is(a.is.role, "leader");
});

test("an acceptor lends only to the candidate with its promise, which takes entries only from its lender", (t) => {
  const cores = new Cores(ids);
  cores.remember("b", [65_793, 65_793]);
  const a = candidate(cores, "a");
  const { term } = a.is;
  const start = { prevIndex: 0, prevTerm: 0 };
  t.deepEqual(tell(cores, "a", "b", term, "borrow", start), []);
  const [promise] = tell(cores, "a", "b", term, "prepare", { transfer: false });
  t.deepEqual(tell(cores, "c", "b", term, "borrow", start), []);
  t.like(tell(cores, "b", "a", term, "promise", promise), [{ kind: "borrow", to: "b", ...start }]);
  const [lent] = tell(cores, "a", "b", term, "borrow", start);
  t.deepEqual([tell(cores, "c", "a", term, "lend", lent), a.is.log.lastIndex], [[], 0]);
  t.deepEqual(tell(cores, "c", "a", term, "promise", promise), [], "one lender at a time");
  tell(cores, "b", "a", term, "lend", lent);
  cores.settle();
  t.deepEqual([a.is.role, a.is.commitIndex], ["leader", 3]);
  t.deepEqual(tell(cores, "a", "b", term, "borrow", start), []);
});

test("a late loan from before the candidate's snapshot makes it ask again from that snapshot", (t) => {
  const cores = new Cores(ids);
  cores.elect("a");
  for (const command of ["1", "2"]) cores.propose("a", command);
  cores.settle();
  cores.timeout("a");
  cores.settle();
  cores.takeSnapshot("b");
  cores.get("b").core.compact(3);
  const { term, log } = candidate(cores, "b").is;
  t.is(log.base.index, 3);
  tell(cores, "c", "b", term, "promise", { granted: true, lastIndex: 9, lastTerm: log.base.term });
  t.like(tell(cores, "c", "b", term, "lend", { prevIndex: 1, prevTerm: log.base.term, entries: [] }), [
    { kind: "borrow", prevIndex: 3, prevTerm: log.base.term },
  ]);
});

test("a candidate that borrows a change of the members also needs promises of the new voters", (t) => {
  const cores = new Cores(ids);
  const a = cores.elect("a");
  const without =
    (id) =>
    ({ from, to }) =>
      from !== id && to !== id;
  cores.join("d");
  a.core.changeMembers({ voters: [...ids, "d"].map((id) => ({ id, address: "" })), learners: [] }, cores.now);
  cores.propose("a", "x");
  cores.settle(without("c"));
  cores.drop();
  cores.now += 10_000;
  cores.timeout("c");
  cores.settle((envelope) => without("a")(envelope) && without("d")(envelope));
  t.is(cores.get("c").is.role, "candidate");
  cores.settle(without("a"));
  t.deepEqual([cores.get("c").is.role, commands(cores.get("c"))], ["leader", ["x"]]);
});

test("a candidate waits for a full member with a witness's entries, and forgets the logs of an earlier attempt", (t) => {
  const five = ["a", "b", "c", "d", "e"];
  const cores = new Cores(five, { witness: "b" });
  const promise = (from, lastIndex, granted = true) =>
    tell(cores, from, "a", a.is.term, "promise", { granted, lastIndex, lastTerm: lastIndex && 65_793 });
  const a = candidate(cores, "a");
  t.deepEqual(
    [promise("b", 3), promise("c", 2), promise("e", 9, false), a.is.role],
    [[], [], [], "candidate"],
  );
  t.like(promise("d", 3), [{ kind: "borrow", to: "d" }]);
  candidate(cores, "a");
  promise("b", 0);
  t.like(promise("c", 1), [{ kind: "borrow", to: "c" }]);
  candidate(cores, "a");
  for (const from of ["d", "e"]) promise(from, 0);
  t.is(a.is.role, "leader");
});

test("a ballot follows the latest one that any answer has named, also a late answer", (t) => {
  const cores = new Cores(ids);
  tell(cores, "b", "a", 7 * ballotStep + 2, "polled", { free: false });
  tell(cores, "c", "a", 3 * ballotStep + 3, "polled", { free: true });
  t.is(ballotOf(candidate(cores, "a").is.term).number, 8);
});

test("a lender whose snapshot ends at the entry in which the logs differ sends that snapshot", (t) => {
  const cores = new Cores(ids);
  const { term } = cores.elect("a").is;
  cores.propose("a", "1");
  cores.settle();
  cores.timeout("a");
  cores.settle();
  cores.takeSnapshot("b");
  const b = cores.get("b");
  b.core.compact(2);
  const hear = ($case, value) =>
    b.core.receive("c", { term: 2 * term, transferTerm: 2 * term, body: { $case, value } }, cores.now);
  hear("prepare", { transfer: true });
  cores.drain("b");
  hear("borrow", { prevIndex: b.is.log.base.index, prevTerm: 1 });
  t.like(b.core.drain(), [{ type: "transfer", to: "c" }]);
});

test("a repeated loan begins no second chain of requests", (t) => {
  const cores = new Cores(ids, { messageBytesMax: 1 });
  cores.remember("b", [65_793, 66_049, 66_305]);
  const { term } = candidate(cores, "a").is;
  const [promise] = tell(cores, "a", "b", term, "prepare", { transfer: false });
  const [request] = tell(cores, "b", "a", term, "promise", promise);
  const [loan] = tell(cores, "a", "b", term, "borrow", request);
  t.like(tell(cores, "b", "a", term, "lend", loan), [{ kind: "borrow", prevIndex: 1 }]);
  t.deepEqual(tell(cores, "b", "a", term, "lend", loan), []);
});

test("a loan of many messages may take longer than an election timeout", (t) => {
  const cores = new Cores(ids, { messageBytesMax: 1 });
  cores.remember("b", [65_793, 66_049, 66_305]);
  const a = candidate(cores, "a");
  const { term } = a.is;
  const [promise] = tell(cores, "a", "b", term, "prepare", { transfer: false });
  let [request] = tell(cores, "b", "a", term, "promise", promise);
  for (let lent = 1; lent <= 3; lent++) {
    t.like(request, { kind: "borrow", prevIndex: lent - 1 });
    cores.now += 900;
    a.core.advance(cores.now);
    [request] = tell(cores, "b", "a", term, "lend", tell(cores, "a", "b", term, "borrow", request)[0]);
  }
  t.like(a.is, { role: "leader", term });
});

test("entries that are being read from the disk are lent once, and not after a later promise", (t) => {
  for (const [meanwhile, wanted] of [
    [["a", 70_000, "borrow", { prevIndex: 0, prevTerm: 0 }], ["a"]],
    [["c", 80_000, "prepare", { transfer: true }], []],
  ]) {
    const cores = new Cores(ids, { logCacheBytes: 1 });
    cores.remember("b", [65_793, 65_793]);
    const b = cores.get("b");
    const hear = (from, term, $case, value) =>
      b.core.receive(from, { term, transferTerm: term, body: { $case, value } }, cores.now);
    hear("a", 70_000, "prepare", { transfer: true });
    cores.drain("b");
    hear("a", 70_000, "borrow", { prevIndex: 0, prevTerm: 0 });
    const fetch = b.core.drain().find(({ type }) => type === "fetch");
    cores.drop();
    hear(...meanwhile);
    cores.drain("b");
    t.is(b.fetched, 0);
    b.core.fetched(fetch, [b.entry(1), b.entry(2)], cores.now);
    cores.drain("b");
    t.deepEqual(
      cores.network.filter((one) => kind(one) === "lend").map(({ to }) => to),
      wanted,
    );
  }
});
