import { Members } from "@coterie/log-engine";
import test from "ava";
import { ballotOf, ballotStep, nextBallot } from "../../src/core/log/ballots.ts";
import { Cores, commands } from "../support/cores.ts";

const ids = ["a", "b", "c"];
const kind = ({ message }) => message.body.$case;

/** Gives a member one message, and returns what it sends. */
function tell(cores, from, to, term, $case, value = {}) {
  cores.drop();
  cores.receive({ from, to, message: { term, body: { $case, value } } });
  return cores.network.map(({ to, message }) => ({
    to,
    term: message.term,
    kind: message.body.$case,
    ...message.body.value,
  }));
}

/** Lets a member begin an election, and delivers messages until it is a candidate. */
function candidate(cores, id) {
  cores.now += 10_000;
  cores.timeout(id);
  while (cores.get(id).is.role !== "candidate")
    if (!cores.deliver()) throw new Error(`${id} is no candidate`);
  cores.drop();
  return cores.get(id);
}

test("a member with other first members is refused in both rounds, and stops once it cannot win", (t) => {
  const [here, there] = ["a, b, c", "a, b, d"];
  for (const [round, role, answer] of [
    ["poll", "pre-candidate", { free: false }],
    ["prepare", "candidate", { granted: false }],
  ]) {
    const cores = new Cores(ids, { firstMembers: here });
    const others = new Cores(ids, { firstMembers: there });
    const a = cores.get("a");
    cores.timeout("a");
    while (a.is.role !== role) cores.deliver();
    const { term } = a.is;
    const roles = cores.network
      .splice(0)
      .filter((envelope) => kind(envelope) === round)
      .map((request) => {
        others.receive(request);
        const [refusal] = others.network.splice(0);
        t.like(refusal.message.body.value, { ...answer, firstMembers: there });
        t.like(others.get(request.to).own.at(-1), { type: "disagreement", with: "a", stops: false });
        t.is(others.get(request.to).is.term, 0);
        cores.receive(refusal);
        return [a.is.role, a.own.findLast(({ type }) => type === "disagreement").stops];
      });
    t.deepEqual(roles, [
      [role, false],
      ["follower", true],
    ]);
    t.is(a.is.term, term);
    t.deepEqual(
      tell(others, "a", "b", 1, "heartbeat", { leaderCommit: 0, round: 1, firstMembers: here }),
      [],
    );
    t.like(others.get("b").own.at(-1), { type: "disagreement", stops: true });
  }
});

test("a question with a later term deposes no leader, and is answered in any term", (t) => {
  const cores = new Cores(ids);
  const { term } = cores.elect("a").is;
  for (const asked of [0, term, term + 1_000_000])
    for (const to of ["a", "b"])
      t.like(tell(cores, "c", to, asked, "poll"), [{ kind: "polled", term, free: false }]);
  t.like(cores.get("a").is, { role: "leader", term });
});

test("a promise is repeated to its candidate, refused to all others, and postpones the member's own election", (t) => {
  const cores = new Cores(ids);
  const { core } = cores.get("b");
  const ask = (from, term) =>
    tell(cores, from, "b", term, "prepare", { transfer: false, lastIndex: 0, lastTerm: 0 });
  t.like(ask("a", 70_000), [{ to: "a", kind: "promise", granted: true }]);
  cores.now += 900;
  const { deadline } = core;
  t.like(ask("c", 70_000), [{ to: "c", kind: "promise", granted: false }]);
  t.like(ask("c", 60_000), [{ to: "c", kind: "promise", granted: false, term: 70_000 }]);
  t.is(core.deadline, deadline);
  t.like(ask("a", 70_000), [{ granted: true }]);
  t.true(core.deadline >= 1_900);
  tell(cores, "a", "b", 70_000, "heartbeat", { leaderCommit: 0, round: 1 });
  t.like(ask("a", 70_000), [{ granted: true }]);
  t.like(ask("c", 60_000), [{ granted: false }]);
  for (const [from, term] of [
    ["c", 70_000],
    ["c", 80_000],
    ["a", 80_000],
  ])
    t.deepEqual(ask(from, term), []);
  cores.now += 1_000;
  // The member has promised nothing in the term of this leader.
  tell(cores, "a", "b", 90_000, "heartbeat", { leaderCommit: 0, round: 1 });
  cores.now += 1_000;
  t.like(ask("c", 90_000), [{ granted: false }]);
  t.like(ask("c", 100_000), [{ granted: true }]);
});

test("a candidate counts its own promise once it is stored, and each other answer once", (t) => {
  const cores = new Cores(ids);
  cores.timeout("a");
  cores.instantDisk = false;
  const a = cores.get("a");
  while (a.is.role !== "candidate") cores.deliver();
  const answer = (from, granted) =>
    tell(cores, from, "a", a.is.term, "promise", { granted, lastIndex: 0, lastTerm: 0 });
  answer("c", false);
  answer("c", true);
  answer("b", true);
  t.is(a.is.role, "candidate");
  cores.write("a");
  t.is(a.is.role, "leader");
  const { lastIndex } = a.is.log;
  for (const from of ["b", "c"]) answer(from, true);
  t.deepEqual([a.is.role, a.is.log.lastIndex], ["leader", lastIndex], "late promises change nothing");
});

test("a candidate that a majority refuses becomes a follower, and wins the next election", (t) => {
  const cores = new Cores(ids);
  const a = candidate(cores, "a");
  for (const from of ["b", "c"])
    tell(cores, from, "a", a.is.term, "promise", { granted: false, lastIndex: 0, lastTerm: 0 });
  t.is(a.is.role, "follower");
  t.is(cores.elect("a").is.role, "leader");
});

test("the only member leads without messages, and a learner never asks", (t) => {
  const cores = new Cores(["a"]);
  cores.timeout("a");
  t.is(cores.get("a").is.role, "leader");
  cores.join("b");
  const [a, b] = ["a", "b"].map((id) => ({ id, address: "" }));
  cores.get("a").core.changeMembers({ voters: [a], learners: [b] }, cores.now);
  cores.drain("a");
  cores.settle();
  cores.timeout("b");
  t.deepEqual([cores.get("b").is.role, cores.network], ["follower", []]);
  t.like(tell(cores, "a", "b", cores.get("a").is.term, "timeoutNow"), [{ kind: "transferRefused" }]);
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

test("a member that has just lost its disk promises nothing", (t) => {
  const cores = new Cores(ids, { marksFolder: true });
  const sent = tell(cores, "a", "b", 70_000, "prepare", { transfer: false, lastIndex: 9, lastTerm: 9 });
  t.deepEqual([sent.filter(({ kind }) => kind === "promise"), cores.get("b").is.vote], [[], null]);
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

test("a loan of many messages may take longer than an election timeout", (t) => {
  const cores = new Cores(ids, { messageBytesMax: 1 });
  cores.remember("b", [65_793, 65_793, 65_793]);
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
    tell(cores, "a", "b", 70_000, "prepare", { transfer: true });
    const b = cores.get("b");
    const hear = (from, term, $case, value) =>
      b.core.receive(from, { term, body: { $case, value } }, cores.now);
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
