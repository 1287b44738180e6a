import { interruptCall, World } from "@coterie/simulation";
import test from "ava";
import { createElection } from "../src/index.ts";

for (const algorithm of ["bully", "ring"])
  test(`${algorithm}: an interrupted wait for a leader leaves nothing behind`, async (t) => {
    let elections = 0;
    const world = new World({ seed: 1, nodes: 2, start: (host) => ({ host }) });
    await world.runFor(10);
    const failed = await interruptCall(world, {
      at: "n1",
      // Each call waits for the first leader of another election.
      prepare: async ({ host }) =>
        createElection(host, { nodes: world.ids, algorithm, name: `e${++elections}`, silenceMs: 600 }),
      async call(_, wait, election) {
        try {
          t.is(await election.elected(wait), "n1");
        } finally {
          await election[Symbol.asyncDispose]();
        }
      },
      left: ({ host }) => Object.keys(host.metrics()).sort(),
    });
    t.true(failed >= 2);
    t.deepEqual(world.failures, []);
  });
