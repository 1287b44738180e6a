import { type Suite, simulatedAddress } from "@coterie/simulation";
import { createKademlia } from "../src/index.ts";
import { type Node, overlayProgram, seedIds } from "./calm/overlay.ts";
import { calmTableSuite } from "./calm/table-suite.ts";
import type { Call, Items } from "./calm/workload.ts";

/** A Kademlia table, without faults: `npm run simulate -- dht-kademlia-calm`. */
export const suite: Suite<Node, Call> = calmTableSuite<Node>(() =>
  overlayProgram({
    name: "dht-kademlia-calm",
    permanent: seedIds.length,
    dimensions: { members: [4, 8, 12], starts: [300, 1_000], traits: { contacts: [8], paths: [2] } },
    async open(host, options, { traits = {} }) {
      const { contacts = 20, paths = 1 } = traits as Record<string, number>;
      const table = await createKademlia<Items>(host, {
        ...options,
        contacts,
        paths,
        seeds: seedIds.map(simulatedAddress),
      });
      return { table, close: () => table.close() };
    },
    holdersPerCopy: 3,
    // A round has two lookups. Each may ask all members, and each reply may list all members.
    idleBytesMax: ({ repairIntervalMs }, members) =>
      (3 * members * (100 + 40 * members)) / (repairIntervalMs / 1_000),
    resendsAfter: 100,
    // Other nodes list a leaver for a round. The reader then waits for 30 seconds.
    mayWaitFor: ({ agoMs }, reads) => reads && agoMs <= 45_000,
  }),
);
