import { voters } from "@coterie/consensus-suites/test/running-cores";
import { Members } from "@coterie/log-engine";
import { Quiescence } from "@coterie/replication/test/internals";
import test from "ava";
import { commands } from "../support/cores.ts";
import { RunningCores } from "../support/running-cores.ts";

const abc = ["a", "b", "c"];
const quiescence = { afterMs: 500, group: "g" };
const resting = (ids = abc) => new RunningCores(ids, { quiescence }).start().run(1_000);
const quiet = (cores) => [...cores.members.keys()].filter((id) => cores.get(id).is.isQuiet);

/** Stops or starts a member, and tells the others as their hosts would. */
function setAlive(cores, id, isAlive) {
  if (isAlive) cores.down.delete(id);
  else cores.down.add(id);
  for (const [other, { core }] of cores.members) if (other !== id) core.peerChanged(id, isAlive, cores.now);
}

test("an idle group sends nothing, and a write on any member wakes it for afterMs", (t) => {
  const cores = resting();
  for (const id of abc) {
    cores.sent = [];
    t.deepEqual([quiet(cores.run(3_000)), cores.sent, cores.leader.core.lag("b")], [abc, [], 0]);
    t.deepEqual(quiet(cores.put(id, id).run(200)), []);
    t.deepEqual(quiet(cores.run(400)), abc);
  }
  for (const id of abc) t.deepEqual(commands(cores.get(id)), abc);
  t.is(cores.leader.is.term, 1);
});

test("a group does not rest without the option, or with an infinite afterMs", (t) => {
  for (const options of [{}, { quiescence: { ...quiescence, afterMs: Number.POSITIVE_INFINITY } }])
    t.deepEqual(quiet(new RunningCores(abc, options).start().run(1_500)), []);
});

test("a leader stays awake while a live member lacks entries or has not confirmed", (t) => {
  for (const lost of ["appendRequest", "heartbeatResponse"]) {
    const cores = resting();
    cores.filter = (e) => ([e.from, e.to].includes("c") && e.message.body.$case === lost ? undefined : e);
    t.false(cores.put("a", "1").run(1_500).leader.is.isQuiet);
    cores.filter = (e) => e;
    t.deepEqual([quiet(cores.run(500)), commands(cores.get("c"))], [abc, ["1"]]);
  }
});

test("a leader stays awake in a joint configuration, and a follower while its proposal is on the way", (t) => {
  const cores = resting();
  cores.leader.core.changeMembers(
    { voters: voters("a", "b"), learners: voters("c"), explicitLeave: true },
    cores.now,
  );
  t.deepEqual(quiet(cores.run(1_500)), []);
  cores.leader.core.leaveJoint(cores.now);
  t.deepEqual(quiet(cores.run(1_000)), abc);
  cores.filter = (e) => (e.message.body.$case === "proposeRequest" ? undefined : e);
  t.false(cores.put("b", "1").run(1_500).get("b").is.isQuiet);
  cores.filter = (e) => e;
  t.deepEqual([quiet(cores.run(2_000)), commands(cores.get("b"))], [abc, ["1"]]);
});

test("the loss of a follower wakes the leader only if the others are no majority, and its return always does", (t) => {
  const cores = resting();
  setAlive(cores, "c", false);
  t.true(cores.run(1_100).leader.is.isQuiet);
  t.deepEqual(
    ["b", "c", "d"].map((id) => cores.leader.core.lag(id)),
    [0, Number.POSITIVE_INFINITY, undefined],
  );
  t.true(cores.put("a", "1").run(1_000).leader.is.isQuiet, "it rests without the lost member");
  setAlive(cores, "c", true);
  t.deepEqual([quiet(cores.run(1_000)), commands(cores.get("c"))], [abc, ["1"]]);
  setAlive(cores, "unknown", true);
  t.deepEqual(quiet(cores), abc);
  for (const id of ["b", "c"]) setAlive(cores, id, false);
  t.is(cores.run(2_500).leader, undefined);
});

test("followers of a lost leader elect another one within an election timeout", (t) => {
  const cores = resting();
  setAlive(cores, "a", false);
  cores.run(1_000);
  t.deepEqual([cores.leader.id === "a", cores.leader.is.term], [false, 2]);
  setAlive(cores, "a", true);
  t.deepEqual([quiet(cores.run(1_500)), cores.get("a").is.leader], [abc, cores.leader.id]);
});

test("a restarted follower wakes the group, and does not depose the leader", (t) => {
  const cores = resting();
  cores.restart("c");
  cores.run(4_000);
  t.deepEqual([quiet(cores), cores.get("c").is.leader, cores.leader.is.term], [abc, "a", 1]);
});

test("a member without a majority campaigns more and more seldom, and sooner again when a peer is back", (t) => {
  const cores = new RunningCores(abc, { quiescence });
  for (const id of ["b", "c"]) setAlive(cores, id, false);
  const { core } = cores.get("a");
  const waits = Array.from({ length: 20 }, () => {
    cores.timeout("a");
    return core.deadline - cores.now;
  });
  t.true(Math.min(...waits) >= 1_000 && Math.max(...waits) > 3_000 && Math.max(...waits) <= 5_000);
  while (core.deadline - cores.now < 3_000) cores.timeout("a");
  setAlive(cores, "b", true);
  t.true(core.deadline - cores.now <= 1_750);
});

test("members campaign in turns, in an order that differs between groups and skips lost members", (t) => {
  const members = new Members(0, { voters: voters(...abc), outgoing: [], learners: [] });
  const firsts = new Set();
  for (let i = 0; i < 16; i++) {
    const group = `group ${i}`;
    const states = abc.map(() => new Quiescence());
    const turns = () => abc.map((id, at) => states[at].turnsBefore(id, members, group));
    const before = turns();
    t.deepEqual(before.toSorted(), [0, 1, 2]);
    const cores = new RunningCores(abc, { quiescence: { ...quiescence, group } });
    t.deepEqual(
      abc.map((id) => Math.floor(cores.get(id).core.deadline / 500) - 2),
      before,
    );
    const first = abc[before.indexOf(0)];
    firsts.add(first);
    for (const state of states) state.changed(first, false);
    t.deepEqual(
      turns(),
      before.map((turn) => Math.max(0, turn - 1)),
    );
  }
  t.is(firsts.size, 3);
});

test("a repeated request to rest, or its answer, wakes no member, and any other message does", (t) => {
  const cores = resting();
  const last = (from, to) => cores.sent.findLast((e) => e.from === from && e.to === to);
  for (const envelope of [last("a", "b"), last("b", "a")]) cores.receive(envelope);
  t.deepEqual(quiet(cores.run(50)), abc);
  const value = { preVote: true, lastLogIndex: 9, lastLogTerm: 9, transfer: false };
  cores.receive({ from: "c", to: "b", message: { term: 2, body: { $case: "voteRequest", value } } });
  t.deepEqual(
    [quiet(cores.run(50)), cores.count("voteResponse")],
    [[], 4],
    "b asks its leader, and does not vote",
  );
  cores.receive(last("b", "a"));
  t.deepEqual(quiet(cores.run(700)), abc);
});

test("a confirmation from before the last write does not let a leader rest", (t) => {
  const cores = resting();
  const old = cores.sent.findLast(({ from }) => from === "c");
  cores.filter = (e) => (e.from === "c" && e.message.body.$case === "heartbeatResponse" ? old : e);
  t.false(cores.put("a", "1").run(1_000).leader.is.isQuiet);
});

test("a late response from another folder of a follower wakes the leader, which then learns the follower's log again", (t) => {
  const cores = resting();
  const last = cores.sent.findLast(({ from }) => from === "c");
  t.true(last.message.body.value.resting);
  cores.filter = (e) => (e.message.body.$case === "appendRequest" ? undefined : e);
  for (const mark of [1, 2]) cores.receive({ ...last, message: { ...last.message, mark, isOriginal: true } });
  t.false(cores.run(50).leader.is.isQuiet);
  cores.filter = (e) => e;
  t.deepEqual([quiet(cores.run(1_000)), cores.leader.core.lag("c")], [abc, 0]);
});

test("a read keeps its member awake until it is confirmed, and a lost leader is not followed into rest", (t) => {
  const cores = resting();
  cores.filter = (e) => (e.message.body.$case === "readRequest" ? undefined : e);
  cores.get("b").core.read(cores.now);
  t.false(cores.run(1_500).get("b").is.isQuiet);
  cores.filter = (e) => e;
  t.deepEqual([quiet(cores.run(1_500)), cores.effects("b", "read-ready").length], [abc, 1]);
  cores.get("c").core.peerChanged("a", false, cores.now);
  t.false(cores.run(1_500).get("c").is.isQuiet);
});
