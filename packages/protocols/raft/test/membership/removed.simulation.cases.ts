import { smallJournal } from "@coterie/consensus-suites/test/small-journal";
import { withHost } from "@coterie/host";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createRaft, createRaftGroups } from "../../src/index.ts";

const counting = stateMachine({ initial: { total: 0 }, apply: (state, by) => (state.total += by) });

/** Makes a call at a node, and returns its result or its error. */
async function ask(world, id, call) {
  const outcomes = [];
  const keep = (outcome) => outcomes.push(outcome);
  await world.until(() => world.node(id) !== undefined, 5_000);
  world.on(id, (member) => void call(member).then(keep, keep));
  await world.until(() => outcomes.length > 0, 30_000);
  return outcomes[0];
}

for (const isShared of [false, true])
  test(`a member that was removed while it was down is told so, until it is added again (shared: ${isShared})`, async (t) => {
    const warnings = [];
    const start = async (plain, voters) => {
      const host = withHost(plain, { warn: (text) => warnings.push(text) });
      const options = { voters, stateMachine: counting };
      if (isShared) return (await createRaftGroups(host, smallJournal)).open("g", options);
      return createRaft(host, { ...smallJournal, ...options, group: "g" });
    };
    const world = new World({ seed: 1, nodes: 3, start });
    const add = (member) => member.propose(1, { timeoutMs: 11_000 });
    t.is(await ask(world, "n3", add), 1);
    world.crash("n3");
    await world.runFor(4_000);
    const { leader } = world.node("n1").status();
    t.is(await ask(world, leader, (member) => member.remove("n3")), undefined);
    world.start("n3");
    await world.runFor(3_000);
    t.deepEqual(
      world.ids.map((id) => world.node(id).status().isRemoved),
      [undefined, undefined, true],
    );
    const told = new RegExp(
      `^n3 is not a member of group "g": the leader ${leader} reports that it was removed`,
    );
    const error = await ask(world, "n3", add);
    t.like(error, { code: "RAFT_TIMEOUT", mayCommit: false });
    t.regex(error.message, told);
    t.is(warnings.filter((text) => told.test(text)).length, isShared ? 0 : 1);
    await ask(world, leader, (member) => member.addLearner("n3"));
    t.is(await ask(world, "n3", add), 2);
    world.partition(["n3"], ["n1", "n2"]);
    await world.runFor(4_000);
    t.notRegex((await ask(world, "n3", add)).message, told);
  });

test("a group that grows from one voter tells its host, so that the cluster's identity is fixed", async (t) => {
  const settled = [];
  const start = (plain) => {
    const host = withHost(plain, { settle: (voters) => plain.id === "n1" && settled.push(String(voters)) });
    return createRaft(host, { group: "g", voters: host.id === "n1" ? ["n1"] : [], stateMachine: counting });
  };
  const world = new World({ seed: 1, nodes: 2, start });
  await ask(world, "n1", (member) => member.propose(1));
  await ask(world, "n1", (member) => member.addLearner("n2"));
  await ask(world, "n1", (member) => member.promote("n2"));
  t.is(settled.at(-1), "n1,n2");
});
