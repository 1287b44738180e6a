import test from "ava";
import { DeadlockDetector } from "../../src/core/deadlock-detector.ts";
import { Processes } from "../support/processes.ts";

const whyOf = (processes) => processes.members.map(({ stuck }) => stuck.map(({ why }) => why));

test("processes that wait for each other in a ring all get the ring, starting with themselves", (t) => {
  const processes = new Processes(3);
  for (const rank of [0, 1, 2]) processes.wait(rank, 7, [(rank + 1) % 3]);
  processes.run(999);
  t.deepEqual(whyOf(processes), [[], [], []]);
  processes.run(100);
  const ring = ["0 waits for 1 (for 7)", "1 waits for 2 (for 7)", "2 waits for 0 (for 7)"];
  t.deepEqual(whyOf(processes), [
    [ring.join(", ")],
    [[ring[1], ring[2], ring[0]].join(", ")],
    [[ring[2], ring[0], ring[1]].join(", ")],
  ]);
  for (const { core, stuck } of processes.members) {
    t.deepEqual(stuck[0].operations, [7]);
    t.is(core.deadline, Number.POSITIVE_INFINITY, "nothing is left to check");
  }
});

test("a process that waits for a ring gets the ring that it waits for", (t) => {
  const processes = new Processes(3);
  processes.wait(0, 1, [1]);
  processes.run(100);
  processes.wait(1, 2, [2]);
  processes.wait(2, 3, [1]);
  processes.run(3_000);
  t.is(whyOf(processes)[0][0], "0 waits for 1 (for 1), 1 waits for 2 (for 2), 2 waits for 1 (for 3)");
  t.is(whyOf(processes)[2].length, 1);
});

test("there is no deadlock while one of the processes is working", (t) => {
  const processes = new Processes(3);
  processes.wait(0, 1, [1]);
  processes.wait(1, 1, [2]);
  processes.run(20_000);
  t.deepEqual(whyOf(processes), [[], [], []]);
  // The last process now waits, too.
  processes.wait(2, 1, [0]);
  processes.run(3_000);
  for (const why of whyOf(processes)) t.is(why.length, 1);
});

test("a message that is lost and sent again prevents a deadlock", (t) => {
  const processes = new Processes(2);
  let isCut = true;
  processes.route = (_from, _to, { kind }) => (isCut && kind?.$case === "envelope" ? [] : [1]);
  const received = [0, 1].map((rank) => processes.receive(rank));
  for (const rank of [0, 1]) processes.wait(rank, received[rank], [1 - rank]);
  processes.send(1, 0, "late");
  processes.run(4_000);
  t.deepEqual(whyOf(processes), [[], []]);
  isCut = false;
  processes.run(500);
  t.is(processes.textOf(0, received[0]), "late");
});

test("a process that has gone on between two inquiries is asked again", (t) => {
  const processes = new Processes(2);
  processes.wait(0, 1, [1]);
  processes.wait(1, 1, [0]);
  // Only the first process asks, and its inquiries take 10 ms each way.
  processes.route = (from, _, { kind }) => (from === 0 || kind?.$case !== "inquiry" ? [10] : []);
  processes.run(1_025);
  processes.members[1].core.waits.end(1);
  processes.wait(1, 2, [0]);
  processes.run(20);
  t.deepEqual(whyOf(processes), [[], []], "the first reply was outdated");
  processes.run(2_000);
  t.deepEqual(whyOf(processes)[0], ["0 waits for 1 (for 1), 1 waits for 0 (for 2)"]);
});

test("an operation that any of several processes could end only fails with all of them", (t) => {
  const processes = new Processes(3);
  processes.wait(0, 1, [1, 2], "for any message");
  processes.wait(1, 1, [0]);
  processes.run(5_000);
  t.deepEqual(whyOf(processes), [[], [], []]);
  processes.wait(2, 1, [0]);
  processes.run(3_000);
  t.is(whyOf(processes)[0][0], "0 waits for 1 or 2 (for any message), 1 waits for 0 (for 1)");
  t.is(whyOf(processes)[2].length, 1);
});

test("all operations of a process are part of its deadlock", (t) => {
  const processes = new Processes(2);
  processes.wait(0, 1, [1], "for an answer");
  processes.wait(0, 2, [1], "to receive");
  processes.wait(1, 1, [0]);
  processes.run(3_000);
  t.deepEqual(processes.members[0].stuck[0].operations, [1, 2]);
  t.is(whyOf(processes)[0][0], "0 waits for 1 (for an answer or to receive), 1 waits for 0 (for 1)");
});

test("operations fail once all processes that could end them have ended, and later ones fail at once", (t) => {
  const processes = new Processes(3);
  processes.wait(0, 1, [1], "to receive");
  processes.wait(0, 2, [1, 2], "for any message");
  processes.wait(0, 3, [2]);
  const leave = (rank) => {
    processes.members[rank].core.leave();
    processes.drain(rank);
    processes.run(2);
  };
  leave(1);
  t.deepEqual(whyOf(processes)[0], ["0 waits for 1 (to receive), which has ended"]);
  leave(2);
  t.deepEqual(whyOf(processes)[0].slice(1), [
    "0 waits for 1 or 2 (for any message), which has ended",
    "0 waits for 2 (for 3), which has ended",
  ]);
  processes.wait(0, 4, [2]);
  t.deepEqual(processes.members[0].stuck.at(-1).operations, [4]);
  // A message to a process that has ended is not repeated for ever.
  processes.send(0, 1, "too late");
  processes.run(2);
  t.deepEqual(processes.members[0].core.unconfirmed, []);
  t.is(processes.members[0].core.deadline, Number.POSITIVE_INFINITY);
});

test("a process counts as lost after silenceMs without a reply, and each reply starts this time again", (t) => {
  const processes = new Processes(3, { silenceMs: 5_000 });
  let isSilent = true;
  processes.route = (from) => (from === 1 && isSilent ? [] : [1]);
  processes.wait(0, 1, [1]);
  processes.wait(0, 2, [1, 2]);
  processes.run(5_500);
  isSilent = false;
  processes.run(1_000);
  isSilent = true;
  processes.run(6_000);
  t.deepEqual(whyOf(processes)[0], []);
  processes.run(1_000);
  t.deepEqual(whyOf(processes)[0], ["0 waits for 1 (for 1), which does not answer"]);
});

test("an operation that its caller has given up is not part of a deadlock", (t) => {
  const processes = new Processes(2);
  processes.wait(0, 1, [1]);
  processes.members[0].core.waits.end(1);
  t.is(processes.members[0].core.deadline, Number.POSITIVE_INFINITY);
  processes.wait(1, 1, [0]);
  processes.run(10_000);
  t.deepEqual(whyOf(processes), [[], []]);
});

test("a report of a deadlock and a reply to an earlier inquiry are ignored once they are outdated", (t) => {
  const [said, found] = [[], []];
  const options = {
    rank: 0,
    afterMs: 10,
    silenceMs: 99,
    unconfirmed: () => [],
    found: (stuck) => found.push(stuck),
  };
  const detector = new DeadlockDetector({ ...options, say: (_, kind) => said.push(kind.value) });
  const awaited = { ranks: [1], what: () => "" };
  for (const change of [() => detector.begin(2, awaited, 0), () => detector.end(2)]) {
    detector.begin(1, awaited, 0);
    detector.onInquiry(1, 1);
    change();
    detector.onStuck({ activity: said.pop().activity, who: ["1 waits", "0 waits"] });
  }
  detector.advance(10);
  const reply = (inquiry) => detector.onWaits(1, { inquiry, activity: 1, ranks: [0], what: "" });
  const [first] = said;
  for (let i = 0; i < 2; i++) reply(first);
  t.deepEqual(found, []);
  reply(said.at(-1));
  t.like(found, [{ operations: [1] }]);
});

test("an operation that waits for a process that has ended and for a silent one fails after silenceMs", (t) => {
  const processes = new Processes(3);
  processes.members[2].core.leave();
  processes.drain(2);
  processes.route = (from) => (from === 1 ? [] : [1]);
  processes.wait(0, 1, [1, 2]);
  processes.run(8_000);
  t.deepEqual(whyOf(processes)[0], ["0 waits for 1 or 2 (for 1), which does not answer"]);
});

test("a process that has not confirmed a message counts as lost after silenceMs", (t) => {
  const processes = new Processes(2);
  processes.route = () => [];
  processes.send(0, 1, "question");
  processes.wait(0, 2, [1]);
  processes.run(8_000);
  t.deepEqual(whyOf(processes)[0], ["0 waits for 1 (for 2), which does not answer"]);
});

test("a receive from any source fails if one process is lost and the others wait", (t) => {
  const processes = new Processes(3);
  processes.route = (from, to) => (from === 1 || to === 1 ? [] : [1]);
  processes.send(2, 1, "unconfirmed");
  processes.wait(0, 2, [1, 2]);
  processes.run(20_000);
  t.deepEqual(whyOf(processes), [[], [], []], "process 2 may still send");
  processes.wait(2, 2, [0]);
  processes.run(9_000);
  for (const rank of [0, 2]) t.regex(whyOf(processes)[rank].join(), /1 does not answer/);
});

test("a reply that arrives between two waits does not shorten a later silence", (t) => {
  const processes = new Processes(3);
  const { waits } = processes.members[0].core;
  processes.wait(0, 1, [1]);
  processes.run(1_001);
  waits.end(1);
  processes.run(100);
  processes.wait(0, 2, [2]);
  processes.run(10_000);
  waits.end(2);
  processes.route = (from) => (from === 1 ? [] : [1]);
  processes.wait(0, 3, [1]);
  processes.run(4_000);
  t.deepEqual(whyOf(processes)[0], []);
});
