import test from "ava";
import type { Message } from "../../src/gen/raft.ts";
import { body, Cores, commands, isKind } from "../support/cores.ts";

type Body = NonNullable<Message["body"]>;

const vote = (last: readonly [index: number, term: number], preVote = false): Body => ({
  $case: "voteRequest",
  value: { preVote, lastLogIndex: last[0], lastLogTerm: last[1], transfer: false },
});

const between =
  (...ids: string[]) =>
  ({ from, to }: { from: string; to: string }): boolean =>
    ids.includes(from) && ids.includes(to);

test("each member can be elected", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  for (const id of ["a", "b", "c", "a"]) {
    cores.elect(id);
    t.is(cores.leader!.id, id);
    for (const member of cores.members.values()) t.is(member.is.leader, id);
  }
});

test("a leader overwrites uncommitted entries of later terms in the logs of others", (t) => {
  const cores = new Cores(["a", "b", "c", "d", "e"]);
  // a was the leader of term 1. e became the leader of term 2, but its messages were lost. b, c and d voted in term 2.
  cores.remember("a", [1]);
  cores.remember("b", [1]);
  cores.remember("c", [], 2);
  cores.remember("d", [], 2);
  cores.remember("e", [2]);
  cores.now += 10_000;
  while (cores.get("a").is.role !== "leader") {
    cores.now += 10_000;
    cores.get("a").core.advance(cores.now);
    cores.drain("a");
    cores.settle(between("a", "b", "c", "d"));
  }
  cores.drop();
  cores.timeout("a");
  cores.settle();
  cores.timeout("a");
  cores.settle();
  for (const { is } of cores.members.values()) {
    t.is(is.log.term(1), 1);
    t.is(is.log.term(2), cores.get("a").is.term);
    t.is(is.commitIndex, 2);
  }
});

for (const role of ["follower", "pre-candidate", "candidate", "leader"] as const)
  for (const preVote of [true, false])
    test(`a ${role} answers a request for a ${preVote ? "pre-" : ""}vote of a later term, unless it has a leader`, (t) => {
      const cores = new Cores(["a", "b", "c"]);
      if (role === "leader") cores.elect("a");
      if (role === "pre-candidate" || role === "candidate") cores.timeout("a");
      if (role === "candidate") cores.settle((e) => e.message.term === 1 && !isRealVote(e.message));
      t.is(cores.get("a").is.role, role);
      const { term } = cores.get("a").is;
      cores.drop();
      cores.receive({ from: "b", to: "a", message: { term: term + 1, body: vote([9, 9], preVote) } });
      if (role === "leader") {
        t.is(cores.network.length, 0, "a leader ignores candidates");
        t.is(cores.get("a").is.term, term);
        return;
      }
      const answer = cores.network.find(isKind("voteResponse"))!.message;
      t.true(body(answer, "voteResponse").granted);
      t.is(cores.get("a").is.term, preVote ? term : term + 1);
      t.is(cores.get("a").is.vote, preVote ? (role === "candidate" ? "a" : null) : "b");
    });

function isRealVote({ body: what }: Message): boolean {
  return what?.$case === "voteRequest" && !what.value.preVote;
}

test("if two candidates start together, one wins and the other becomes its follower", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  const apart = (e: { from: string; to: string }) => !between("a", "c")(e);
  cores.now = 2_000;
  for (const id of ["a", "c"]) {
    cores.get(id).core.advance(cores.now);
    cores.drain(id);
  }
  cores.settle(apart);
  t.is(cores.get("a").is.role, "leader");
  t.not(cores.get("c").is.role, "leader");
  cores.drop();
  cores.timeout("a");
  cores.settle();
  t.is(cores.get("c").is.leader, "a");
  t.is(cores.get("c").is.term, 1);
});

test("a candidate follows a leader of its own term and adopts its log", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  const cut = (e: { from: string; to: string }) => between("b", "c")(e);
  cores.now = 2_000;
  cores.get("a").core.advance(cores.now);
  cores.drain("a");
  cores.settle(isKind("voteRequest"));
  cores.settle((e) => e.to === "a" && e.from === "b");
  t.is(cores.get("a").is.role, "candidate");
  cores.drop();
  cores.now += 10_000;
  cores.timeout("c");
  cores.settle(cut);
  t.is(cores.get("c").is.role, "leader");
  t.is(cores.get("c").is.term, 1);
  cores.propose("c", "x");
  cores.settle();
  cores.timeout("c");
  cores.settle();
  t.is(cores.get("a").is.role, "follower");
  t.deepEqual(commands(cores.get("a")), ["x"]);
});

test("a candidate that has lost the election does not become leader when its own vote becomes durable", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.instantDisk = false;
  cores.timeout("a");
  cores.settle((e) => !isRealVote(e.message));
  t.is(cores.get("a").is.role, "candidate");
  const leader = { prevLogIndex: 0, prevLogTerm: 0, entries: [], leaderCommit: 0, round: 1 };
  cores.receive({
    from: "b",
    to: "a",
    message: { term: 1, body: { $case: "appendRequest", value: leader } },
  });
  while (cores.get("a").writing.length > 0) cores.write("a");
  cores.drain("a");
  t.is(cores.get("a").is.role, "follower");
  t.is(cores.get("a").is.leader, "b");
});

test("two candidates may get the same pre-votes, but each vote is given once, and the next election decides", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.now += 10_000;
  const alive = between("b", "c");
  for (const id of ["b", "c"]) {
    cores.get(id).core.advance(cores.now);
    cores.drain(id);
  }
  cores.settle(alive);
  const { term } = cores.get("b").is;
  t.is(cores.get("c").is.term, term);
  for (
    let i = 0;
    i < 10 && ![...cores.members.values()].some(({ is }) => is.role === "leader" && is.term > 1);
    i++
  ) {
    cores.timeout(cores.get("b").core.deadline < cores.get("c").core.deadline ? "b" : "c");
    cores.settle(alive);
  }
  t.true(["b", "c"].includes(cores.leader!.id));
  t.true(cores.leader!.is.term > 1);
});

test("followers that have recently heard from their leader do not vote for another candidate", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.now += 900;
  cores.timeout("a");
  cores.settle();
  cores.get("b").core.campaign(cores.now);
  cores.drain("b");
  cores.settle();
  t.is(cores.get("a").is.role, "leader");
  t.deepEqual(
    [...cores.members.values()].map(({ is }) => is.term),
    [1, 1, 1],
  );
});

test("an up-to-date node of a lower term can be elected by nodes of a higher term", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.remember("a", [1, 1], 1);
  cores.remember("b", [1, 1], 4);
  cores.remember("c", [1], 3);
  cores.now += 10_000;
  for (let i = 0; i < 5 && cores.get("a").is.role !== "leader"; i++) {
    cores.now += 3_000;
    cores.get("a").core.advance(cores.now);
    cores.drain("a");
    cores.settle();
  }
  t.is(cores.get("a").is.role, "leader");
  t.is(cores.get("a").is.term, 5);
});

test("a follower that returns with a higher term does not disturb the group for long", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.remember("c", [1], 5);
  cores.drop();
  cores.timeout("a");
  // c cannot follow a leader of term 1. Its answer deposes a, and the next election loses no entries.
  cores.settle();
  for (let i = 0; i < 20 && cores.leader?.is.commitIndex !== 2; i++) {
    const next = [...cores.members.values()].sort((x, y) => x.core.deadline - y.core.deadline)[0]!;
    cores.timeout(next.id);
    cores.settle();
  }
  t.is(cores.leader!.is.term, 6);
  for (const { is } of cores.members.values()) t.is(is.leader, cores.leader!.id);
});

test("an isolated node only asks for pre-votes, and follows the leader again once it is reconnected", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  for (let i = 0; i < 10; i++) {
    cores.timeout("c");
    cores.drop();
  }
  t.is(cores.get("c").is.term, 1);
  cores.now += 1;
  cores.elect("a");
  t.is(cores.get("c").is.leader, "a");
});

test("a candidate with the highest term that cannot win does not block the group: the leader learns of its term", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.propose("a", "x");
  cores.settle(between("a", "b"));
  cores.drop();
  cores.remember("c", [1], 9);
  cores.get("c").core.campaign(cores.now);
  cores.drain("c");
  cores.drop();
  cores.timeout("a");
  cores.settle();
  t.is(cores.get("a").is.term, 9);
  t.is(cores.get("a").is.role, "follower");
  for (let i = 0; i < 20 && commands(cores.get("c")).length === 0; i++) {
    const next = [...cores.members.values()].sort((x, y) => x.core.deadline - y.core.deadline)[0]!;
    cores.timeout(next.id);
    cores.settle();
  }
  t.deepEqual(commands(cores.get("c")), ["x"]);
});

test("lower-priority members time out later, by at most one election timeout", (t) => {
  const priorities = { a: 3, b: 2, c: 1 };
  const cores = new Cores(["a", "b", "c", "d"], { priorities });
  const bands = { a: [1_000, 1_500], b: [1_500, 2_000], c: [2_000, 2_500], d: [2_000, 2_500] } as const;
  for (const [id, [least, most]] of Object.entries(bands)) {
    const { deadline } = cores.get(id).core;
    t.true(deadline >= least && deadline < most, `${id} at ${deadline}`);
  }
});

test("if a preferred member does not take over, it is not asked again for ten election timeouts", (t) => {
  const cores = new Cores(["a", "b", "c"], { priorities: { b: 1 } });
  cores.elect("a");
  let asked = 0;
  const until = cores.now + 12_000;
  while (cores.now < until) {
    cores.timeout("a");
    asked += cores.drop(isKind("timeoutNow")) > 0 ? 1 : 0;
    cores.settle();
  }
  t.is(cores.leader!.id, "a");
  t.true(asked > 0 && asked <= 24, `${asked} requests in twelve election timeouts`);
});
