import { createRaft, serveGroup } from "@coterie/raft";
import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { commitAll, createCoordinator, participantsOf } from "../../src/index.ts";

const small = { journalSegmentBytes: 131_072, commandBytesMax: 16_384 };
const counting = stateMachine({
  initial: { count: 0 },
  apply: (state, _: null) => ++state.count,
  query: (state, _: null) => state.count,
});

/** Three nodes, of which n1 has committed one transaction. */
async function begin(onDecision: () => void = () => {}): Promise<World<(key: string) => Promise<void>>> {
  const world = new World({
    seed: 1,
    nodes: 3,
    async start(host, voters) {
      const group = await serveGroup(host, {
        group: "counts",
        voters,
        stateMachine: counting,
        log: (_, options) => createRaft(host, { ...options, ...small }),
      });
      // As in a stack, the coordinator asks only its own member.
      const coordinator = await createCoordinator(host, {
        participants: participantsOf(group),
        termination: "replicated",
        voters: [],
        async log(_, options) {
          const log = await createRaft(host, { ...options, ...small, voters });
          log.on("applied", () => onDecision());
          return log;
        },
      });
      return (key: string) => commitAll(coordinator, [group.stage(null)], { key, timeoutMs: 5_000 });
    },
  });
  await world.runFor(3_000);
  await world.call("n1", (commit) => commit("first"));
  return world;
}

test("replicated: a coordinator that cannot reach the log of decisions does not hold a transaction for ever", async (t) => {
  using world = await begin();
  world.onStep(({ node, text }) =>
    node === "n1" && text.startsWith("send raft/commit-decisions") ? "fails" : 0,
  );
  await t.throwsAsync(
    world.call("n1", (commit) => commit("second")),
    { message: /may still commit/ },
  );
  await world.runFor(20_000);
  await t.notThrowsAsync(world.call("n2", (commit) => commit("second")));
});

test("replicated: commitAll does not resolve while a shard has not applied its transaction", async (t) => {
  let isDecided = false;
  using world = await begin(() => (isDecided = true));
  await world.runFor(1_000);
  isDecided = false;
  world.onStep(({ text }) => (isDecided && text.startsWith("send raft/counts") ? "fails" : 0));
  await t.throwsAsync(
    world.call("n1", (commit) => commit("second")),
    { message: /has committed, but not all shards have applied it/ },
  );
});
