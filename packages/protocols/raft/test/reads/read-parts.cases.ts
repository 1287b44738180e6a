// The parts that decide when a read may be served, against simple models.

import { voters } from "@coterie/consensus-suites/test/running-cores";
import { seededRandom } from "@coterie/host";
import { Members } from "@coterie/log-engine";
import { Freshness, QuorumReads, Reads } from "@coterie/replication/test/internals";
import test from "ava";
import { RunningCores } from "../support/running-cores.ts";

const abc = ["a", "b", "c"];
const never = Number.NEGATIVE_INFINITY;
const ready = (cores, id) => cores.effects(id, "read-ready").map(({ ticket, index }) => [ticket, index]);
const read = (cores, id) => cores.get(id).core.read(cores.now);

test("a state is as fresh as the latest fact that it covers, in whatever order facts arrive", (t) => {
  const random = seededRandom("facts");
  for (let run = 0; run < 100; run++) {
    const freshness = new Freshness(1);
    const facts = [];
    const [found, expected] = [[], []];
    for (let applied = 0; applied < 6; applied += random.between(0, 1)) {
      facts.push([random.between(0, 6), random.between(applied, 6)]);
      freshness.learn(...facts.at(-1));
      found.push(freshness.at(applied));
      expected.push(Math.max(...facts.filter(([, index]) => index <= applied).map(([at]) => at)));
    }
    t.is(found.join(), expected.join());
  }
});

test("a member that is far behind keeps few facts and stamps, including the newest", (t) => {
  const freshness = new Freshness(1);
  for (let i = 1; i <= 100; i++) freshness.learn(i, i);
  t.deepEqual(
    [31, 99, 100].map((applied) => freshness.at(applied)),
    [31, 31, 100],
  );
  const stamps = Array.from({ length: 33 }, (_, i) => freshness.stamp(200 + i));
  const after = (heartbeat) => {
    freshness.returned(heartbeat);
    return freshness.at(100);
  };
  const returned = [
    { freshStamp: stamps[1] },
    ...stamps.slice(0, 2).map((freshStamp) => ({ freshStamp, freshIndex: 100 })),
  ];
  t.deepEqual(returned.map(after), [100, 100, 201]);
});

test("a leader returns a stamp after the next round, and none from its earlier term", (t) => {
  const freshness = new Freshness(1);
  const receive = (from, stamp, commit, round) =>
    freshness.received({ commit, termStart: 5, reads: { round } }, from, { stamp });
  receive("b", 1, 4, 1);
  receive("b", undefined, 5, 1);
  receive("b", 2, 5, 1);
  receive("b", 3, 6, 2);
  receive("c", 9, 6, 2);
  freshness.confirmed(2);
  t.deepEqual([freshness.for("b"), freshness.for("c")], [{ freshStamp: 2, freshIndex: 5 }, {}]);
  freshness.becomeLeader();
  freshness.confirmed(9);
  t.deepEqual([freshness.for("b"), freshness.for("c")], [{}, {}]);
});

test("without a leader, a read is confirmed by a quorum of logs that were asked after it and are not longer", (t) => {
  const membersAt = (index) => new Members(index, { voters: voters(...abc), outgoing: [], learners: [] });
  const [members, later] = [membersAt(0), membersAt(1)];
  const reads = new QuorumReads();
  const note = (voter, ticket, index, of = members) => {
    reads.note(of, voter, { ticket, index });
    return reads.confirmed(of, 5);
  };
  t.deepEqual(
    [note("a", 9, 5), note("x", 9, 5), note("b", 7, 6), note("c", 3, 4), note("c", 2, 4)],
    [0, 0, 0, 3, 3],
  );
  t.deepEqual([note("b", 7, 5), note("c", 8, 5), note("a", 9, 5, later)], [7, 8, 0]);
});

test("reads are pending at every stage, and only a leader's own reads outlast its term", (t) => {
  const reads = new Reads(1);
  const stages = [
    () => reads.ticket(),
    () => reads.closeBatch("a", false),
    () => reads.becomeLeader("a"),
    () => reads.beginRound(7),
    () => reads.takeUpTo(0),
    () => reads.takeUpTo(1),
    () => reads.forget(reads.ticket()),
  ];
  t.deepEqual(
    stages.map((stage) => [stage(), reads.isIdle][1]),
    [false, false, false, false, false, true, true],
  );
  for (const [requester, ticket] of [
    ["a", 4],
    ["b", 4],
    ["b", 4],
    ["b", 5],
  ])
    reads.enqueue(requester, ticket);
  reads.beginRound(7);
  t.is(reads.takeUpTo(1)[0].batches.length, 3);
  for (const ticket of [6, 7]) {
    reads.beginRound(7);
    reads.enqueue("a", ticket);
    reads.enqueue("b", ticket + 10);
  }
  reads.stepDown("a");
  t.deepEqual(
    [[...reads.asked.keys()], reads.deadline, reads.takeUpTo(9), reads.beginRound(7)],
    [[6, 7], never, [], false],
  );
});

test("a follower asks the other voters only after its leader has not answered, and gives up with its caller", (t) => {
  const cores = new RunningCores(abc).start().put("a", "1");
  const first = read(cores, "b");
  t.deepEqual([ready(cores.run(50), "b"), cores.count("readRequest")], [[[first, 2]], 1]);
  cores.down.add("a");
  const [second, abandoned] = [read(cores, "b"), read(cores, "c")];
  t.is(ready(cores.run(100), "b").length, 1);
  cores.get("c").core.forgetRead(abandoned);
  t.deepEqual([ready(cores.run(150), "b")[1], ready(cores, "c")], [[second, 2], []]);
});

test("a member does not serve a read without a leader if another log is longer, or its folder is new", (t) => {
  const longer = new RunningCores(abc).start();
  longer.down = new Set(["b"]);
  longer.put("a", "1").down = new Set(["a"]);
  read(longer, "b");
  t.deepEqual(ready(longer.run(400), "b"), []);
  const cores = new RunningCores(abc, { marksFolder: true }).start();
  cores.replaceDisk("c");
  cores.run(100).down.add("a");
  for (const id of ["b", "c"]) read(cores, id);
  t.deepEqual([ready(cores.run(600), "b"), ready(cores, "c")], [[], []]);
});

test("a lease lasts from the last confirmed heartbeat, for an election timeout less the drift", (t) => {
  const cores = new RunningCores(abc).start();
  const { core } = cores.leader;
  cores.timeout("a");
  cores.settle();
  const sent = cores.now;
  cores.timeout("a");
  t.deepEqual([core.leaseIndex(sent + 899), core.leaseIndex(sent + 900)], [1, undefined]);
  t.deepEqual([core.freshAt(1, sent + 900), core.freshAt(0, sent + 900)], [sent, never]);
  t.is(cores.get("b").core.leaseIndex(sent), undefined);
});
