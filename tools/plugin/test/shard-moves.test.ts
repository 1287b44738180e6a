import { createRaftGroups } from "@coterie/raft";
import { simulatedAddress, World } from "@coterie/simulation";
import { createStack } from "@coterie/stack";
import { stateMachine } from "@coterie/state-machine";
import { createRpc } from "@coterie/transport";
import test from "ava";

const founders = ["n1", "n2", "n3"];
const counting = stateMachine({ initial: { count: 0 }, apply: (state, _: null) => ++state.count });

// Random faults cut a leader off from its roster and from its shard together. Here, only the roster's calls fail.
test("shards: a leader moves no replica until a majority has confirmed its roster, and a removal waits for that", async (t) => {
  let isBlocked = false;
  using world = new World({
    seed: 1,
    nodes: 4,
    async start(host, nodes) {
      const isFounder = founders.includes(host.id);
      if (!isFounder && !isBlocked) return new Promise<never>(() => {});
      const rpc = createRpc(host);
      const call = rpc.call.bind(rpc);
      rpc.call = (to, method, ...rest) =>
        isBlocked && isFounder && method.name === "app/Roster"
          ? Promise.reject(new Error("blocked"))
          : call(to, method, ...rest);
      const log = () => createRaftGroups(host, { journalSegmentBytes: 32_768, commandBytesMax: 4_096 });
      return createStack(host, {
        name: "app",
        rpc,
        addresses: Object.fromEntries((isFounder ? founders : nodes).map((id) => [id, simulatedAddress(id)])),
        founds: isFounder,
        parts: { counts: (part) => part.shards("counts", { stateMachine: counting, log, replicas: 4 }) },
      });
    },
  });
  const members = async (): Promise<string> => {
    await world.runFor(8_000);
    const { groups } = await world.call("n1", (stack) => stack.status());
    return groups[0]!.members.map(({ id }) => id).join();
  };
  for (const id of founders) await world.call(id, (stack) => stack.waitFor("counts"));
  isBlocked = true;
  world.crash("n4");
  world.start("n4");
  await world.call("n4", (stack) => stack.join());
  t.is(await world.call("n1", ({ roster }) => roster.stateOf("n4")), "member");
  t.is(await members(), "n1,n2,n3");
  const remove = (): Promise<void> => world.call("n4", (stack) => stack.remove("n3", { timeoutMs: 2_000 }));
  await t.throwsAsync(remove(), { message: /still moving from n3/ });
  isBlocked = false;
  t.is(await members(), "n1,n2,n4");
  await t.notThrowsAsync(remove());
});

test("shards: they begin although a first voter that the plan does not want has lost its folder", async (t) => {
  let count = 8;
  using world = new World({
    seed: 1,
    nodes: 4,
    start: (host, nodes) =>
      createStack(host, {
        name: "app",
        rpc: createRpc(host),
        addresses: Object.fromEntries(nodes.map((id) => [id, simulatedAddress(id)])),
        founds: true,
        parts: {
          counts: (part) =>
            part.shards("counts", {
              stateMachine: counting,
              log: createRaftGroups,
              count: host.id === "n4" ? count : 4,
              shardKey: () => "",
              replicas: 1,
            }),
        },
      }),
  });
  await t.throwsAsync(
    world.call("n4", (stack) => stack.waitFor("counts")),
    { message: /count: 4/ },
  );
  world.crash("n4");
  world.wipe("n4");
  count = 4;
  world.start("n4");
  await world.call("n4", (stack) => stack.join({ timeoutMs: Infinity }));
  const counts = world.node("n1").parts.counts;
  const results = await world.call("n1", () =>
    Promise.all([0, 1, 2, 3].map((shard) => counts.propose(null, { shard }))),
  );
  t.deepEqual(results, [1, 1, 1, 1]);
});
