import { World } from "@coterie/simulation";
import { stateMachine } from "@coterie/state-machine";
import test from "ava";
import { createPaxos, createSynod } from "../src/index.ts";

const narrow = { delay: { minMs: 10, meanMs: 0.2 }, bytesPerMs: 62 };
const large = "x".repeat(300_000);

test("a candidate keeps its ballot while a large entry is lent to it", async (t) => {
  const start = (host, voters) =>
    createPaxos(host, {
      ...{ group: "g", voters, priorities: { n1: 2, n3: 1 } },
      stateMachine: stateMachine({ initial: {}, apply: () => 0 }),
    });
  const world = new World({ seed: 1, nodes: 3, network: narrow, start });
  await world.runFor(4_000);
  world.crash("n3");
  await world.call("n1", (node) => node.propose(large));
  world.crash("n1");
  world.start("n3");
  await world.runFor(1_200);
  await world.call("n3", (node) => node.campaign());
  await world.runFor(500);
  const { role, term } = world.node("n3").status();
  t.is(role, "candidate");
  await world.runFor(6_000);
  t.like(world.node("n3").status(), { role: "leader", term });
});

for (const network of [narrow, { delay: { minMs: 2_000, meanMs: 0 } }])
  test(`a synod sends a large value in one ballot at a delay of ${network.delay.minMs} ms`, async (t) => {
    const start = (host, acceptors) => createSynod(host, { name: "s", acceptors });
    const world = new World({ seed: 1, nodes: 3, network, start });
    t.is(await world.call("n1", (node) => node.propose(large, { timeoutMs: 30_000 })), large);
    await world.runFor(30_000);
    // The proposal, n1's acceptance of it, and the chosen value.
    t.is(Math.round(world.host("n2").transport.link("n1").receivedBytes / large.length), 3);
  });
