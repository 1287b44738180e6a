import {
  filtered,
  founded,
  inGroups,
  slowSnapshots,
  testAddVoter,
} from "@coterie/consensus-suites/test/add-voter";
import { testFollowing } from "@coterie/consensus-suites/test/following";
import { link } from "@coterie/consensus-suites/test/placement-scene";
import { testRemoveVoter } from "@coterie/consensus-suites/test/remove-voter";
import { Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import test from "ava";
import { createRaft, createRaftGroups } from "../../src/index.ts";

testAddVoter("Raft", createRaft);
testAddVoter("Raft groups", inGroups(createRaftGroups));
testRemoveVoter("Raft", createRaft);
testRemoveVoter("Raft groups", inGroups(createRaftGroups));
testFollowing("Raft", createRaft);
testFollowing("Raft groups", inGroups(createRaftGroups));

for (const force of [false, true])
  test(`a new voter has its vote at once, although another voter has just died (force: ${force})`, async (t) => {
    const world = new World({
      seed: 1,
      nodes: ["a", "b", "c", "d"],
      start: (host) =>
        createRaft(host, {
          group: "registers",
          stateMachine: new Registers(),
          voters: host.id === "d" ? [] : ["a", "b", "c"],
        }),
    });
    const leader = () => world.ids.find((id) => world.node(id)?.status().role === "leader");
    await world.until(leader, 10_000);
    await world.runFor(500);
    world.crash(leader() === "a" ? "b" : "a");
    const member = world.node(leader());
    let isWritten = false;
    member
      .changeMembers({ voters: world.ids }, { force })
      .then(() => member.propose({ key: "k", value: 1 }))
      .then(() => (isWritten = true));
    await world.runFor(5_000);
    t.true(isWritten);
  });

/** n2 needs a snapshot that takes about half a minute. */
async function large(settings = {}) {
  const g = await founded(createRaft, { nodes: 2, options: slowSnapshots, ...settings });
  await g.fill();
  return g;
}

for (const [what, options] of Object.entries({ snapshot: slowSnapshots, log: {} }))
  test.serial(`promote waits for a ${what} that is arriving, unless it has a timeout [slow]`, async (t) => {
    const g = await large({ options });
    if (what === "log") g.world.network.remodel(["n1", "n2"], link({ mbit: 0.6, rttMs: 20 }));
    await g.run("n1", (member) => member.addLearner("n2"));
    t.like(await g.run("n1", (member) => member.promote("n2", { timeoutMs: 2_000 })), { reason: "behind" });
    const began = g.world.now;
    t.is(await g.run("n1", (member) => member.promote("n2")), "done");
    t.true(g.world.now - began > 10_000);
  });

test.serial("addVoter: ends at its timeout, its signal, a removal, a crash and a stop [slow]", async (t) => {
  const g = await large();
  t.regex(
    (await g.add("n1", "n2", "", { timeoutMs: 1_000 })).message,
    /within 1000 ms. n2 has not caught up/,
  );
  const interrupted = async (act, wait) => {
    const call = g.begin("n1", (member) => member.addVoter("n2", "", wait));
    await g.world.runFor(1_000);
    await g.run("n1", async (member) => act(member));
    return g.end(call);
  };
  const abort = new AbortController();
  t.is(await interrupted(() => abort.abort("enough"), { signal: abort.signal }), "enough");
  t.like(await interrupted((member) => member.remove("n2")), { reason: "changed" });
  t.deepEqual(g.status("n1").learners, []);
  t.regex((await interrupted(() => g.world.crash("n2"))).message, /no progress for 10000 ms/);
  t.like(await interrupted((member) => member[Symbol.asyncDispose]()), { name: "StoppedError" });
});

test.serial("addVoter: gives up if every transfer fails [slow]", async (t) => {
  const wrap = (host) => filtered(host, (message) => (message.body?.$case === "chunk" ? undefined : message));
  const g = await large({ wrap });
  t.like(await g.add("n1", "n2"), { name: "TimeoutError" });
});

test.serial("addVoter: explains mistakes, and changes nothing", async (t) => {
  const g = await founded(
    (host, options) => createRaft(host, { ...options, ...(host.id === "n2" && { witness: "n2" }) }),
    { nodes: 4 },
  );
  await g.write(1, 1);
  await g.add("n1", "n4");
  await g.run("n1", (member) => member.addWitness("n2"));
  const { membersIndex } = g.status("n1");
  const wait = { timeoutMs: 500 };
  t.regex((await g.add("n2", "typo", "", wait)).message, /typo does not answer the leader/);
  t.regex((await g.add("n3", "n3", "", wait)).message, /make the call on a member/);
  t.like(await g.add("n2", "n2"), { reason: "other-kind" });
  t.like(await g.add("n1", ""), { name: "OptionError" });
  t.like(await g.add("n1", "n3", wait), { name: "OptionError" });
  t.is(g.status("n1").membersIndex, membersIndex);
});

test.serial("remove warns of a node that is no member", async (t) => {
  const g = await founded(createRaft);
  await g.add("n1", "n2");
  for (const id of ["n2", "typo"]) t.is(await g.run("n1", (member) => member.remove(id)), "done");
  t.deepEqual(g.warnings, [
    'Nothing was removed from group "g": "typo" is not a member. The members are n1.',
  ]);
});
