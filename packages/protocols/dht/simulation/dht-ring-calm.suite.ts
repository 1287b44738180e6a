import { type Suite, simulatedAddress } from "@coterie/simulation";
import { identifierOf } from "../src/core/identifiers.ts";
import { createChord, createDht } from "../src/index.ts";
import { type Departure, type Node, overlayProgram } from "./calm/overlay.ts";
import { calmTableSuite } from "./calm/table-suite.ts";
import type { Call, Items } from "./calm/workload.ts";

const founders = Object.fromEntries(["n1", "n2", "n3", "n4", "n5"].map((id) => [id, simulatedAddress(id)]));

/** Whether the leavers include two of three adjacent nodes, and so the majority of a key's owners. */
function areTwoOwners({ leavers, members }: Departure): boolean {
  const ring = members.toSorted((one, other) => identifierOf(one) - identifierOf(other));
  const leaves = (at: number): boolean => leavers.includes(ring[at % ring.length]!);
  return ring.some((_, at) => leaves(at) && (leaves(at + 1) || leaves(at + 2)));
}

/** A table on a Chord ring, without faults: `npm run simulate -- dht-ring-calm`. */
export const suite: Suite<Node, Call> = calmTableSuite<Node>(() => ({
  // In the worst case, all new nodes join one gap, and each stabilization links one of them.
  joinMsPerNode: 1_000,
  ...overlayProgram({
    name: "dht-ring-calm",
    permanent: 5,
    dimensions: { members: [8, 12, 16], starts: [300, 1_000] },
    async open(host, options) {
      const ring = createChord(host, host.id in founders ? { founders } : { seeds: founders });
      const table = await createDht<Items>(host, { ...options, members: ring });
      const close = async (): Promise<void> => {
        await table.close();
        await ring.close();
      };
      return { table, close };
    },
    holdersPerCopy: 1,
    // A call may time out if it begins before the leavers have stopped.
    mayWaitFor: (departure) => areTwoOwners(departure) && departure.agoMs <= 10_000,
    // The ring stabilizes and refreshes a finger each second. A round compares three arcs with the nearby nodes.
    idleBytesMax: ({ repairIntervalMs }) => 1_000 + 3_000 / (repairIntervalMs / 1_000),
  }),
}));
