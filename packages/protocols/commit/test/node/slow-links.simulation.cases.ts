import { World } from "@coterie/simulation";
import test from "ava";
import { createCoordinator, keyValueSession, keyValues } from "../../src/index.ts";

const networkOf = (mbit, roundTripMs) => ({
  delay: { minMs: roundTripMs / 2, meanMs: 1 },
  bytesPerMs: 125 * mbit,
  openingRoundTrips: 4,
});

for (const termination of ["coordinator", "quorum", "paxos"])
  for (const [mbit, roundTripMs] of [
    [1, 30],
    [100, 1_000],
  ])
    test(`${termination}: large transactions commit at ${mbit} Mbit/s and ${roundTripMs} ms`, async (t) => {
      const start = (host, acceptors) =>
        createCoordinator(host, {
          termination,
          ...(termination === "paxos" && { acceptors }),
          participants: [keyValues({ name: "files" })],
        });
      const world = new World({ seed: 1, nodes: 3, network: networkOf(mbit, roundTripMs), start });
      const write = (value) => (tx) => {
        for (const node of ["n2", "n3"])
          tx.on({ node, name: "files", session: keyValueSession }).put("k", value);
      };
      await world.call("n1", (node) => node.transaction(write("opens the links"), { timeoutMs: 30_000 }));
      for (let i = 0; i < 3; i++) {
        const outcome = await world.call("n1", (node) => node.transaction(write("x".repeat(400_000))));
        t.like(outcome, { status: "committed", reason: undefined });
      }
    });
