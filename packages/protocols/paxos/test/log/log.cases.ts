import { Losses } from "@coterie/consensus-suites";
import test from "ava";
import { ballotOf } from "../../src/core/log/ballots.ts";
import type { Body } from "../../src/core/log/state.ts";
import { Cores, commands, type Envelope } from "../support/cores.ts";

const ids = ["a", "b", "c"];

test("a leader is elected, and its commands are chosen on all members", (t) => {
  const cores = new Cores(ids);
  const a = cores.elect("a");
  t.is(a.is.role, "leader");
  t.deepEqual(ballotOf(a.is.term), { number: 1, priority: 255, node: 1 });
  cores.propose("a", "x");
  cores.propose("b", "y");
  cores.settle();
  cores.timeout("a");
  cores.settle();
  for (const id of ids) t.deepEqual(commands(cores.get(id)), ["x", "y"]);
});

test("a new leader that lacks chosen entries receives them in phase 1", (t) => {
  const cores = new Cores(["a", "b", "c", "d", "e"]);
  cores.elect("a");
  const toE = ({ from, to }: { from: string; to: string }) => to !== "e" && from !== "e";
  for (let i = 0; i < 20; i++) cores.propose("a", `x${i}`);
  cores.settle(toE);
  cores.drop();
  t.is(cores.get("e").is.log.lastIndex, 1);
  // In Raft this candidate could not win, because its log is the shortest.
  const e = cores.elect("e");
  t.is(e.is.role, "leader");
  cores.settle();
  t.is(commands(e).length, 20);
});

test("the log whose last entry has the highest ballot counts, however short it is", (t) => {
  const cores = new Cores(ids);
  cores.remember("a", [65_793, 66_049, 66_305, 66_561]);
  cores.remember("b", [65_793, 131_330]);
  cores.remember("c", []);
  const c = cores.elect("c");
  cores.settle();
  t.is(c.is.role, "leader");
  t.is(c.is.log.term(2), 131_330);
  for (const id of ids) t.is(cores.get(id).is.log.lastIndex, 3);
});

test("a candidate receives compacted entries as a snapshot", (t) => {
  const cores = new Cores(ids);
  cores.elect("a");
  const withoutC = ({ from, to }: { from: string; to: string }) => to !== "c" && from !== "c";
  for (let i = 0; i < 5; i++) cores.propose("a", `x${i}`);
  cores.settle(withoutC);
  cores.timeout("a");
  cores.settle(withoutC);
  cores.drop();
  for (const id of ["a", "b"]) {
    cores.takeSnapshot(id);
    cores.get(id).core.compact(6);
    cores.drain(id);
    cores.get(id).own.length = 0;
  }
  cores.elect("c");
  const lender = ["a", "b"].find((id) => cores.get(id).own.some(({ type }) => type === "transfer"))!;
  t.truthy(lender);
  cores.installSnapshot(lender, "c");
  cores.settle();
  t.is(cores.get("c").is.role, "leader");
  t.is(cores.get("c").is.commitIndex, 7);
});

test("the only member that reaches a quorum can lead", (t) => {
  const five = ["a", "b", "c", "d", "e"];
  const cores = new Cores(five);
  cores.elect("a");
  cores.settle();
  // Only the links of c work, and c lacks the latest entries.
  const bridge = ({ from, to }: { from: string; to: string }) => from === "c" || to === "c";
  cores.propose("a", "x");
  cores.settle((mail) => !bridge(mail));
  cores.drop();
  for (let i = 0; i < 40 && cores.get("c").is.role !== "leader"; i++) {
    cores.now += 500;
    for (const id of five) {
      cores.get(id).core.advance(cores.now);
      cores.drain(id);
    }
    cores.settle(bridge);
    cores.drop();
  }
  t.is(cores.get("c").is.role, "leader");
  cores.settle(bridge);
  t.deepEqual(commands(cores.get("c")), ["x"]);
});

test("a member that does not hear the leader does not disturb members that do", (t) => {
  const cores = new Cores(ids);
  const a = cores.elect("a");
  const { term } = a.is;
  const chain = ({ from, to }: { from: string; to: string }) => !(from !== "b" && to !== "b");
  for (let i = 0; i < 50; i++) {
    cores.now += 100;
    for (const id of ids) {
      cores.get(id).core.advance(cores.now);
      cores.drain(id);
    }
    cores.settle(chain);
    cores.drop();
  }
  t.is(a.is.role, "leader");
  t.is(a.is.term, term);
});

for (const kind of ["poll", "polled", "prepare", "promise", "borrow", "lend"])
  test(`a leader that lacks entries is elected although ${kind} messages are lost`, (t) => {
    const five = ["a", "b", "c", "d", "e"];
    const cores = new Cores(five);
    cores.elect("a");
    cores.propose("a", "x");
    cores.settle(({ from, to }) => from !== "e" && to !== "e");
    cores.drop();
    // The leader has failed. The only member that reaches the others lacks chosen entries, so it has to request them.
    const losses: Losses<Body> = new Losses(
      ({ message }): boolean => message.body?.$case === kind && losses.lost < 6,
    );
    const arrives = (envelope: Envelope): boolean => {
      const { from, to } = envelope;
      return from !== "a" && to !== "a" && (from === "e" || to === "e") && losses.arrives(envelope);
    };
    for (let i = 0; i < 100 && cores.get("e").is.commitIndex < 4; i++) {
      cores.now += 250;
      for (const id of five) {
        cores.get(id).core.advance(cores.now);
        cores.drain(id);
      }
      if (cores.get("e").is.role === "leader" && i > 50 && losses.lost > 0) cores.propose("e", "y");
      cores.settle(arrives);
      cores.drop();
    }
    t.true(losses.lost > 0);
    t.is(cores.get("e").is.role, "leader");
    t.true(commands(cores.get("e")).includes("x"));
    t.true(commands(cores.get("e")).includes("y"));
  });
