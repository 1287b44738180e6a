import { createRaft } from "@coterie/raft";
import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { startMember, storeAt } from "../../simulation/member.ts";

const terminations = {
  "a coordinator": () => ({}),
  "Paxos Commit": (nodes) => ({ termination: "paxos", acceptors: nodes }),
  "a replicated log": (voters) => ({ termination: "replicated", log: createRaft, voters }),
  "a quorum": () => ({ termination: "quorum" }),
};

for (const [name, optionsFor] of Object.entries(terminations))
  test(`${name}: an interrupted transaction leaves nothing behind at any node`, async (t) => {
    const world = new World({
      seed: 3,
      nodes: 3,
      start: (host, nodes) => startMember(host, optionsFor(nodes)),
    });
    await world.until(() => world.ids.every((id) => world.node(id) !== undefined), 10_000);
    await world.runFor(2_000);
    let calls = 0;
    const failed = await interruptCall(world, {
      at: "n1",
      async call({ coordinator }, wait) {
        const value = ++calls;
        const outcome = await coordinator.transaction(async (tx) => {
          for (const id of ["n2", "n3"]) await tx.on(storeAt(id)).put("x", value);
        }, wait);
        if (outcome.status !== "committed") throw new Error(outcome.status);
      },
      left: () =>
        world.ids.map((id) => {
          const { open, undelivered, in_doubt } = world.node(id).coordinator.metrics();
          return { open, undelivered, in_doubt };
        }),
      settleMs: 3_000,
      // The coordinator handles aborts and timeouts in the same way in all forms.
      interruptions: name === "a coordinator" ? undefined : ["disconnect"],
    });
    t.true(failed > 1);
    t.is(world.node("n2").store.peek("x"), world.node("n3").store.peek("x"));
    t.deepEqual(world.failures, []);
  });
