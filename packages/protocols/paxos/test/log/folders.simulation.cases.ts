import { createRaft, createRaftGroups } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createPaxos, createPaxosGroups } from "../../src/index.ts";

const counting = stateMachine({ initial: { total: 0 }, apply: (state, by: number) => (state.total += by) });

test("a folder of Raft is refused and not changed", async (t) => {
  const errors: Error[] = [];
  const w = new World({
    seed: 1,
    nodes: 1,
    start: async (host, voters) => {
      for (const folder of ["raft/counter/journal", "raft-groups/journal"]) {
        await host.disk.createFolder(folder);
        await host.disk.open(`${folder}/0`, { create: true });
      }
      const options = { group: "counter", voters, stateMachine: counting };
      await createPaxos(host, options).catch((error) => errors.push(error));
      await createPaxosGroups(host).catch((error) => errors.push(error));
      await createPaxos(host, { ...options, group: "other" });
    },
  });
  await w.runFor(1_000);
  t.deepEqual(w.failures, []);
  t.is(errors.length, 2);
  for (const error of errors) t.regex(error.message, /written by raft, and paxos cannot read it/);
});

test("a stored group is refused by every call that would start it empty, and keeps its data", async (t) => {
  const options = { voters: ["n1"], stateMachine: counting };
  const shared = (createGroups) => async (host, use) => {
    await using groups = await createGroups(host);
    return await use(await groups.open("counter", options));
  };
  const alone = (create) => async (host, use) => {
    await using member = await create(host, { ...options, group: "counter" });
    return await use(member);
  };
  const ways = [alone(createRaft), shared(createRaftGroups), alone(createPaxos), shared(createPaxosGroups)];
  for (const [i, first] of ways.entries()) {
    const outcomes = [];
    const add = (member) => member.propose(1);
    const start = async (host) => {
      await first(host, add);
      for (const other of ways.filter((way) => way !== first))
        outcomes.push(await other(host, add).catch((error) => error.name));
      outcomes.push(await first(host, add));
    };
    await new World({ seed: 1, nodes: 1, start }).runFor(5_000);
    t.deepEqual(outcomes, ["GroupStateError", "GroupStateError", "GroupStateError", 2], `way ${i}`);
  }
});

test("a group that was destroyed in a shared journal can get its own journal, next to open groups", async (t) => {
  const options = { voters: ["n1"], stateMachine: counting };
  const totals = [];
  const start = async (host) => {
    const groups = await createPaxosGroups(host);
    const [kept, gone] = await Promise.all(["kept", "gone"].map((name) => groups.open(name, options)));
    totals.push(await kept.propose(1), await gone.propose(5));
    await groups.destroy("gone");
    const own = await createPaxos(host, { ...options, group: "gone" });
    totals.push(await own.propose(3), await kept.propose(1));
  };
  await new World({ seed: 1, nodes: 1, start }).runFor(5_000);
  t.deepEqual(totals, [1, 5, 3, 2]);
});
