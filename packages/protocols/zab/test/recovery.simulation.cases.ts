import { Registers } from "@coterie/log-engine/contract";
import { World } from "@coterie/simulation";
import test from "ava";
import { createZab, createZabGroups, recoverGroups, recoverQuorum } from "../src/index.ts";

const small = { journalSegmentBytes: 65_536, commandBytesMax: 1_024 };

test("the last of three hosts continues alone in a group with its own journal, and in one that shares it", async (t) => {
  let isRecovering = false;
  const start = async (host, voters) => {
    const recovery = { id: host.id, acceptLoss: true };
    if (isRecovering) await recoverQuorum(host.disk, { ...recovery, group: "own" });
    if (isRecovering) await recoverGroups(host.disk, recovery);
    const groups = await createZabGroups(host, small);
    return [
      await createZab(host, { ...small, group: "own", voters, stateMachine: new Registers() }),
      await groups.open("shared", { voters, stateMachine: new Registers() }),
    ];
  };
  const world = new World({ seed: 1, nodes: 3, start });
  const propose = (command) => world.call("n1", (all) => Promise.all(all.map((one) => one.propose(command))));
  await propose({ key: "x", value: 1 });
  for (const id of world.ids) world.crash(id);
  isRecovering = true;
  world.start("n1");
  t.deepEqual(await propose({ key: "x", from: 1, value: 2 }), [true, true]);
});

test("a follower that restarts from a snapshot of the whole log proposes in an idle group", async (t) => {
  const start = (host, voters) =>
    createZab(host, { ...small, group: "g", voters, stateMachine: new Registers() });
  const world = new World({ seed: 1, nodes: 3, start });
  const put = (id) => world.call(id, (member) => member.propose({ key: "x", value: 1 }));
  await put("n1");
  const id = world.ids.find((one) => world.node(one).status().role === "follower");
  await put(id);
  const { index } = await world.call(id, (member) => member.takeSnapshot());
  world.crash(id, "process");
  world.start(id);
  await world.runFor(1_000);
  t.is(world.node(id).status().lastIndex, index);
  t.true(await put(id));
});
