import { interruptedCases } from "@coterie/consensus-suites";
import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { tried } from "../../simulation/paxos.suite.ts";
import { createSynod } from "../../src/index.ts";

// Raft and Paxos share how calls wait, so this is usually tried with Raft only.
for (const { name, run } of interruptedCases(tried, process.env.EVERY_PLACE ? undefined : []))
  test(name, (t) => t.notThrowsAsync(async () => run()));

const acceptors = ["n1", "n2", "n3"];

/** Nodes that can begin any number of agreements. The last node is no acceptor. */
async function open() {
  const world = new World({
    seed: 1,
    nodes: 4,
    start: (host) => ({ begin: (name) => createSynod(host, { name, acceptors, retryMs: 50 }) }),
  });
  await world.until(() => world.ids.every((id) => world.node(id)), 1_000);
  return world;
}

for (const call of ["propose", "learn"])
  test(`${call} can be interrupted at each point, also on a node that is no acceptor, and a value is still chosen`, async (t) => {
    const world = await open();
    let number = 0;
    /** Begins another agreement on all nodes, because nothing waits once a value is chosen. */
    const prepare = async () => {
      const name = `value-${number++}`;
      const [first, , , own] = await Promise.all(world.ids.map((id) => world.node(id).begin(name)));
      return { first, own };
    };
    const failed = await interruptCall(world, {
      at: "n4",
      settleMs: 300,
      prepare,
      call: async (_, wait, { first, own }) => {
        if (call === "learn") first.propose("x").catch(() => {});
        const value = await (call === "learn" ? own.learn(wait) : own.propose("x", wait));
        if (value !== "x") throw new Error(`${value} was chosen`);
      },
    });
    t.true(failed > 1);
  });
