import test from "ava";
import { Cores, isKind, type Member } from "../support/cores.ts";

/** The read index of a confirmed read, or undefined. */
function readyAt(member: Member, ticket: number): number | undefined {
  const ready = member.own.find((effect) => effect.type === "read-ready" && effect.ticket === ticket);
  return ready?.type === "read-ready" ? ready.index : undefined;
}

function read(cores: Cores, id: string): number {
  const ticket = cores.get(id).core.read(cores.now);
  cores.drain(id);
  return ticket;
}

for (const [id, writes] of [
  ["a", 1],
  ["b", 3],
  ["c", 0],
] as const)
  test(`a read at ${id} after ${writes} writes sees all of them, once a majority has confirmed the leader`, (t) => {
    const cores = new Cores(["a", "b", "c"]);
    cores.elect("a");
    for (let i = 0; i < writes; i++) cores.propose("a", `${i}`);
    cores.settle();
    const ticket = read(cores, id);
    t.is(readyAt(cores.get(id), ticket), undefined);
    cores.settle();
    t.is(readyAt(cores.get(id), ticket), writes + 1);
  });

test("a leader without answers confirms no read", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  const ticket = read(cores, "a");
  cores.drop();
  for (let i = 0; i < 5; i++) {
    cores.timeout("a");
    cores.drop();
  }
  t.is(readyAt(cores.get("a"), ticket), undefined);
});

test("a new leader serves reads once an entry of its own term is committed, including earlier ones", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.now = 2_000;
  cores.get("a").core.advance(cores.now);
  cores.drain("a");
  cores.settle(isKind("voteRequest", "voteResponse"));
  t.is(cores.get("a").is.role, "leader");
  const ticket = read(cores, "a");
  cores.settle(isKind("heartbeat", "heartbeatResponse"));
  t.is(readyAt(cores.get("a"), ticket), undefined);
  cores.settle();
  t.is(readyAt(cores.get("a"), ticket), 1);
});

test("a read that is retried or duplicated is answered only once", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  const ticket = read(cores, "b");
  const request = cores.network.find(isKind("readRequest"))!;
  cores.receive(request);
  cores.receive(request);
  cores.settle();
  const answers = cores.get("b").own.filter((e) => e.type === "read-ready" && e.ticket === ticket);
  t.is(answers.length, 1);
});

test("a learner serves linearizable reads", (t) => {
  const cores = new Cores(["a"]);
  cores.elect("a");
  cores.join("l");
  const member = (id: string) => ({ id, address: "" });
  cores.get("a").core.changeMembers({ voters: [member("a")], learners: [member("l")] }, cores.now);
  cores.drain("a");
  cores.settle();
  const ticket = read(cores, "l");
  cores.settle();
  t.is(readyAt(cores.get("l"), ticket), cores.get("a").is.commitIndex);
});

test("a read that an old leader did not confirm is sent to the next one", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  // Only a leader knows whether this entry is committed, so c must wait for one.
  cores.propose("a", "x");
  cores.settle(({ to }) => to !== "c");
  const ticket = read(cores, "c");
  cores.drop();
  cores.elect("b");
  cores.settle();
  for (let i = 0; i < 3; i++) {
    cores.timeout("b");
    cores.settle();
  }
  t.is(readyAt(cores.get("c"), ticket), cores.get("b").is.commitIndex);
});

test("in a joint configuration both majorities must confirm a read", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  for (const id of ["d", "e"]) cores.join(id);
  const voters = ["a", "d", "e"].map((id) => ({ id, address: "" }));
  cores.get("a").core.changeMembers({ voters, learners: [], explicitLeave: true }, cores.now);
  cores.drain("a");
  cores.settle();
  t.true(cores.get("a").is.members.isJoint);
  const ticket = read(cores, "a");
  cores.settle(({ from, to }) => !["b", "c"].includes(from) && !["b", "c"].includes(to));
  t.is(readyAt(cores.get("a"), ticket), undefined, "the old voters have not answered");
  cores.settle();
  t.is(readyAt(cores.get("a"), ticket), 2);
});

test("without lease reads no leader has a lease", (t) => {
  const cores = new Cores(["a", "b", "c"], { leaseReads: false });
  cores.elect("a");
  t.is(cores.get("a").core.leaseIndex(cores.now), undefined);
});

test("a follower that forgets its leader still honors the lease", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.propose("a", "x");
  cores.settle();
  for (const id of ["b", "c"]) cores.get(id).core.forgetLeader(cores.now);
  const lease = cores.get("a").core;
  for (let i = 0; i < 20 && cores.get("b").is.role !== "leader"; i++) {
    cores.now += 100;
    cores.get("b").core.campaign(cores.now);
    cores.drain("b");
    cores.settle(({ from, to }) => from !== "a" && to !== "a");
  }
  t.is(cores.get("b").is.role, "leader", "after an election timeout the followers may vote for others");
  t.is(lease.leaseIndex(cores.now), undefined, "and no leader has a lease");
});

const reading = isKind("readRequest", "readResponse");
const between =
  (ids) =>
  ({ from, to }) =>
    ids.includes(from) && ids.includes(to);

test("a follower's offer confirms no other read, and renews no lease", (t) => {
  const cores = new Cores(["a", "b", "c"], { leaseReads: true });
  const { core } = cores.elect("a");
  cores.now += 990;
  const [own, other] = [read(cores, "a"), read(cores, "b")];
  cores.settle(reading);
  t.is(readyAt(cores.get("b"), other), 1);
  t.deepEqual([readyAt(cores.get("a"), own), core.leaseIndex(cores.now)], [undefined, undefined]);
});

for (const [sender, change] of [
  ["a repeated request", (message) => delete message.body.value.survey],
  ["an unlisted folder", (message) => Object.assign(message, { mark: 77 })],
])
  test(`the read of ${sender} waits for a round`, (t) => {
    const cores = new Cores(["a", "b", "c"]);
    cores.elect("a");
    const ticket = read(cores, "b");
    change(cores.network.find(reading).message);
    cores.settle(reading);
    t.is(readyAt(cores.get("b"), ticket), undefined);
    cores.settle();
    t.is(readyAt(cores.get("b"), ticket), 1);
  });

test("an offer that overtakes its entry is taken when the entry arrives", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  cores.propose("a", "x");
  cores.settle(between("ab"));
  const ticket = read(cores, "c");
  cores.settle(reading);
  t.is(readyAt(cores.get("c"), ticket), undefined);
  cores.settle(isKind("appendRequest"));
  t.deepEqual([readyAt(cores.get("c"), ticket), cores.get("c").applied.length], [2, 2]);
});

test("a follower whose disk went back takes no offer from the leader that it has helped to replace", (t) => {
  const cores = new Cores(["a", "b", "c"], { marksFolder: true });
  const c = cores.get("c");
  for (const id of "abc") cores.drain(id);
  cores.settle();
  cores.elect("a");
  const { length } = c.journal;
  cores.propose("a", "x");
  cores.settle();
  cores.now += 10_000;
  cores.timeout("b");
  cores.settle(between("bc"));
  cores.drop();
  t.deepEqual([cores.get("a").is.role, cores.get("b").is.commitIndex], ["leader", 3]);
  c.journal.length = length;
  cores.restart("c");
  // An append request names the leader, but does not show the loss.
  cores.propose("a", "y");
  cores.deliver(between("ac"));
  const ticket = read(cores, "c");
  cores.deliver(reading);
  t.false(cores.deliver(reading).message.body.value.surveyed);
  read(cores, "a");
  cores.settle(between("ac"));
  t.deepEqual([c.is.isUnconfirmed, c.is.log.lastIndex >= 2, readyAt(c, ticket)], [true, true, undefined]);
});

test("an offer makes a follower's state fresh as of its request", (t) => {
  const cores = new Cores(["a", "b", "c"]);
  cores.elect("a");
  for (let count = 0; count < 2; count++) {
    const askedAt = ++cores.now;
    read(cores, "b");
    cores.now += 20;
    cores.settle(reading);
    t.is(cores.get("b").core.freshAt(1, cores.now), askedAt);
  }
});
