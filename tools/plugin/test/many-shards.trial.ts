import { createRaftGroups } from "@coterie/raft";
import { simulatedAddress, World } from "@coterie/simulation";
import { createStack } from "@coterie/stack";
import { stateMachine } from "@coterie/state-machine";
import { createRpc } from "@coterie/transport";
import test from "ava";

const founders = ["n1", "n2", "n3", "n4", "n5"];
const count = 200;
const counting = stateMachine({
  initial: { count: 0 },
  apply: (state) => ++state.count,
  query: (state) => state.count,
});

test("with 200 shards on five nodes, a sixth gets about its share, and no call fails", async (t) => {
  let isAdded = false;
  using world = new World({
    seed: 1,
    nodes: 6,
    async start(host, nodes) {
      const founds = founders.includes(host.id);
      if (!founds && !isAdded) return {};
      const options = { stateMachine: counting, log: createRaftGroups, count, shardKey: (key) => key };
      return createStack(host, {
        name: "app",
        rpc: createRpc(host),
        addresses: Object.fromEntries((founds ? founders : nodes).map((id) => [id, simulatedAddress(id)])),
        founds,
        parts: { counts: (part) => part.shards("counts", options) },
      });
    },
  });
  for (const id of founders) await world.call(id, (stack) => stack.waitFor("counts"));
  const groups = async () => (await world.call("n1", (stack) => stack.status())).groups;
  await world.runFor(5_000);
  const before = await groups();

  let [calls, isCalling] = [0, true];
  const callers = [];
  const keepCalling = async ({ parts }) => {
    while (isCalling) await parts.counts.propose(++calls);
  };
  for (const id of founders) world.on(id, (stack) => callers.push(keepCalling(stack), keepCalling(stack)));
  isAdded = true;
  world.crash("n6");
  world.start("n6");
  await world.call("n6", (stack) => stack.join());
  do await world.runFor(500);
  while ((await groups()).some(({ movingTo }) => movingTo));
  isCalling = false;
  await world.call("n1", () => Promise.all(callers));

  const moved = (await groups()).flatMap(({ members }, at) =>
    members.filter(({ id }) => !before[at].members.some((old) => old.id === id)),
  );
  const share = (3 * count) / 6;
  t.log(`${moved.length} replicas have moved during ${calls} calls`);
  t.true(moved.length >= 0.9 * share && moved.length <= 1.5 * share);
  const counts = await world.call("n6", ({ parts }) =>
    Promise.all(Array.from({ length: count }, (_, shard) => parts.counts.read(null, { shard }))),
  );
  t.is(
    counts.reduce((sum, one) => sum + one),
    calls,
  );
});
