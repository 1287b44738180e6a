// Tests of the elections that Multi-Paxos and Zab have in common: a member polls the others, and then collects promises.

import test from "ava";
import type { Cores, CoresOptions, Envelope, Member } from "./driven-cores.ts";

type Body = { readonly $case: string; readonly value: object };

/** A protocol's names for the request and the answer of each round. */
interface Messages {
  readonly poll: string;
  readonly polled: string;
  readonly prepare: string;
  readonly promise: string;
  /** The fields with which a promise describes an empty log. */
  readonly emptyLog: object;
}

export const ids = ["a", "b", "c"];
export const kind = ({ message }: Envelope<Body>): string => message.body.$case;

/** Gives a member one message, and returns what it sends. */
export function tell(
  cores: Cores<Body>,
  from: string,
  to: string,
  term: number,
  $case: string,
  value: object = {},
): Record<string, unknown>[] {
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
export function candidate(cores: Cores<Body>, id: string): Member<Body> {
  cores.now += 10_000;
  cores.timeout(id);
  while (cores.get(id).is.role !== "candidate")
    if (!cores.deliver()) throw new Error(`${id} is no candidate`);
  cores.drop();
  return cores.get(id);
}

export function testPromises(
  Cores: new (ids: readonly string[], options?: CoresOptions) => Cores<Body>,
  { poll, polled, prepare, promise, emptyLog }: Messages,
): void {
  test("a member with other first members is refused in both rounds, and stops once it cannot win", (t) => {
    const [here, there] = ["a, b, c", "a, b, d"];
    for (const [round, role, answer] of [
      [poll, "pre-candidate", { free: false }],
      [prepare, "candidate", { granted: false }],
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
        tell(others, "a", "b", 1, "heartbeat", { leaderCommit: 0, round: 1, firstMembers: here }).map(
          ({ kind }) => kind,
        ),
        ["rollCall"],
      );
      t.like(others.get("b").own.at(-1), { type: "disagreement", stops: false });
    }
  });

  test("a question with a later term deposes no leader, and is answered in any term", (t) => {
    const cores = new Cores(ids);
    const { term } = cores.elect("a").is;
    for (const asked of [0, term, term + 1_000_000])
      for (const to of ["a", "b"])
        t.like(tell(cores, "c", to, asked, poll), [{ kind: polled, term, free: false }]);
    t.like(cores.get("a").is, { role: "leader", term });
  });

  test("a promise is repeated to its candidate, refused to all others, and postpones the member's own election", (t) => {
    const cores = new Cores(ids);
    const { core } = cores.get("b");
    const ask = (from, term) =>
      tell(cores, from, "b", term, prepare, { transfer: false, lastIndex: 0, lastTerm: 0 });
    t.like(ask("a", 70_000), [{ to: "a", kind: promise, granted: true }]);
    cores.now += 900;
    const { deadline } = core;
    t.like(ask("c", 70_000), [{ to: "c", kind: promise, granted: false }]);
    t.like(ask("c", 60_000), [{ to: "c", kind: promise, granted: false, term: 70_000 }]);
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
    const answer = (from, granted) => tell(cores, from, "a", a.is.term, promise, { granted, ...emptyLog });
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
      tell(cores, from, "a", a.is.term, promise, { granted: false, ...emptyLog });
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
}
