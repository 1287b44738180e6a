// What a leader knows and checks before it changes the members, and what a member does with abandoned proposals.

import { voters } from "@coterie/consensus-suites/test/running-cores";
import { Proposals } from "@coterie/replication/test/internals";
import test from "ava";
import { commands } from "../support/cores.ts";
import { RunningCores } from "../support/running-cores.ts";

const abc = ["a", "b", "c"];
const change = (cores, wanted, id = "a") =>
  cores.get(id).core.changeMembers({ learners: [], ...wanted }, cores.now);

test("a leader tells voters that answer from silent ones and from those that never answered", (t) => {
  const cores = new RunningCores(abc).start();
  const { core } = cores.leader;
  const reach = (ids, commitQuorum) => core.reach({ voters: voters(...ids), commitQuorum }, cores.now);
  for (const id of ["d", "e"]) cores.join(id);
  cores.down.add("c").add("e");
  t.is(cores.run(800).leader.core.lag("c"), 0);
  cores.run(300);
  t.deepEqual([core.lag("b"), core.lag("c")], [0, Number.POSITIVE_INFINITY]);
  const all = [...abc, "d", "e"];
  t.deepEqual(reach(all), {
    isEnough: false,
    isPossible: true,
    answer: ["a", "b"],
    silent: ["c"],
    never: ["d", "e"],
  });
  cores.get("b").core.probe(all, cores.now);
  t.deepEqual(cores.get("b").core.drain(), [], "only a leader probes");
  core.probe(all, cores.now);
  cores.run(50);
  t.deepEqual(reach(all), {
    isEnough: true,
    isPossible: true,
    answer: ["a", "b", "d"],
    silent: ["c"],
    never: ["e"],
  });
  t.false(reach(all, 2).isEnough, "an election then needs four votes");
  cores.now += 999;
  t.deepEqual(reach(["a", "d"]).silent, []);
  cores.now += 1;
  t.deepEqual(reach(["a", "d"]).silent, ["d"]);
});

test("a refused change leaves the log as it was, and the next change succeeds", (t) => {
  const cores = new RunningCores(abc).start();
  const { core, is } = cores.leader;
  const [a, b, c, d, e] = voters(...abc, "d", "e");
  const witness = (member) => ({ ...member, witness: true });
  const weighted = (weight) => (member) => ({ ...member, set: 0, weight });
  for (const [refusal, wanted] of [
    ["changed", { voters: [a, b], expect: 7 }],
    ["witnesses", { voters: [a, witness(d), witness(e)] }],
    ["witnesses", { voters: [witness(d)] }],
    ["witnesses", { voters: [a, b, c], learners: [e, witness(d)] }],
    ["other-kind", { voters: [a, b, witness(c)] }],
    ["weights", { voters: [weighted(1)(a), b] }],
    ["weights", { voters: [a, b].map(weighted(0)) }],
    ["weights", { voters: [a, witness(d)].map(weighted(1)) }],
    ["weights", { voters: [a, b].map(weighted(1)), commitQuorum: 1 }],
    ["unchanged", { voters: [c, { ...b, priority: 0, witness: false }, a], expect: 0 }],
  ])
    t.is(change(cores, wanted), refusal);
  t.is(change(cores, { voters: [a, b] }, "b"), "not-leader");
  t.deepEqual(
    [core.leaveJoint(cores.now), cores.get("b").core.leaveJoint(cores.now)],
    ["unchanged", "not-leader"],
  );
  t.is(change(cores, { voters: [{ ...a, priority: 2 }, b, c] }), 2);
  t.is(is.log.lastIndex, 2);
  t.is(cores.run(100).get("c").is.members.priority("a"), 2);
  t.is(change(cores, { voters: [a, b, c], expect: 2 }), 3, "right after the last change is committed");
});

test("any change of weights needs a joint configuration, and a change of an address does not", (t) => {
  const cores = new RunningCores(abc).start();
  const isJoint = (weights, address = "") => {
    const wanted = abc.map((id, i) => ({ id, address, ...(weights && { set: 0, weight: weights[i] }) }));
    change(cores, { voters: wanted });
    const { members } = cores.leader.is;
    t.false(cores.run(100).leader.is.members.isJoint);
    return members.isJoint;
  };
  const steps = [isJoint([1, 1, 0]), isJoint([1, 1, 0], "moved"), isJoint([2, 1, 0]), isJoint(undefined)];
  t.deepEqual(steps, [true, false, true, true]);
});

test("abandoned proposals are never appended, and the others keep their order", (t) => {
  for (const [proposer, count] of [
    ["a", 10],
    ["b", 10],
    ["b", 300],
  ]) {
    const cores = new RunningCores(abc);
    const { core } = cores.get(proposer);
    const texts = Array.from({ length: count }, (_, i) => `${i}`);
    const ids = texts.map((text) => cores.propose(proposer, text));
    t.true(ids.every((id, i) => i % 5 === 0 || core.forgetProposal(id) === false));
    t.deepEqual(
      commands(cores.start().get("c")),
      texts.filter((_, i) => i % 5 === 0),
    );
    t.true(core.forgetProposal(ids[0]), "an applied command has taken effect");
  }
});

test("proposals that no leader has are told from those that a snapshot may contain", (t) => {
  const proposals = new Proposals(1);
  const add = () => proposals.add(new Uint8Array());
  for (const term of [1, 2, 3]) {
    add();
    proposals.appendEach(term, () => true);
  }
  const [abandoned, waiting] = [add(), add()];
  proposals.forget(abandoned);
  t.deepEqual(proposals.takeUnknown(2), [1, 2]);
  proposals.releaseBefore(3);
  t.deepEqual(proposals.takeWaiting(), [waiting]);
  t.false(proposals.isIdle);
  proposals.releaseBefore(4);
  t.deepEqual([proposals.takeWaiting(), proposals.takeWaiting(), proposals.isIdle], [[3], [], true]);
});

test("a follower's commands are accepted after its restart, and by a leader that leads again", (t) => {
  const cores = new RunningCores(abc).start().put("c", "1");
  const old = cores.sent.find(({ message }) => message.body.$case === "proposeRequest");
  cores.restart("c");
  cores.run(200).put("c", "2");
  cores.receive(old);
  for (const to of ["b", "a"]) {
    cores.leader.core.transferLeadership(to, cores.now);
    t.is(cores.run(200).put("c", to).leader.id, to);
  }
  t.deepEqual(commands(cores.get("a")), ["1", "2", "b", "a"]);
});

test("a joint configuration is left only once it is committed, by a leader that has committed in its term", (t) => {
  const cores = new RunningCores(abc).start();
  const leave = (id) => cores.get(id).core.leaveJoint(cores.now);
  change(cores, { voters: voters("a", "b"), explicitLeave: true });
  t.is(leave("a"), "in-progress");
  cores.run(200).leader.core.transferLeadership("b", cores.now);
  cores.filter = (e) => (e.message.body.$case === "appendRequest" ? undefined : e);
  t.is(cores.run(100).leader.id, "b");
  t.is(leave("b"), "in-progress");
  cores.filter = (e) => e;
  cores.run(300);
  t.is(leave("b"), 4);
});

test("giving up a commit quorum needs a joint configuration, also with a change of one voter", (t) => {
  const cores = new RunningCores(abc).start();
  change(cores, { voters: voters(...abc), commitQuorum: 3 });
  change(cores.run(200), { voters: voters("a", "b"), commitQuorum: 0 });
  t.true(cores.leader.is.members.isJoint);
});

for (const forgottenStarts of [1, 2])
  test(`a follower's commands are accepted after its disk has forgotten ${forgottenStarts} starts`, (t) => {
    const cores = new RunningCores(abc).start();
    for (let i = 0; i < 2; i++) cores.restart("c");
    cores.run(200).put("c", "1");
    cores.rollBackStarts("c", forgottenStarts);
    cores.run(200).put("c", "2");
    t.deepEqual(commands(cores.get("a")), ["1", "2"]);
  });

test("answers to the read survey of an earlier process with higher tickets confirm no read", (t) => {
  const cores = new RunningCores(abc).start();
  cores.down.add("a").add("b");
  const { core } = cores.get("c");
  const ticket = core.read(cores.now);
  const answer = (number) => {
    const value = { ticket: number, index: 0, surveyed: true };
    cores.receive({ from: "b", to: "c", message: { term: 1, body: { $case: "readResponse", value } } });
    return cores.run(50).effects("c", "read-ready").length;
  };
  cores.run(50);
  t.deepEqual([answer(ticket + 2 ** 32), answer(ticket)], [0, 1]);
});
