import { eventualFaults, survivalSuite } from "./survival.ts";

/** A table on a Chord ring: `npm run simulate -- dht-ring`. */
export const suite = survivalSuite("dht-ring", "ring", { nodes: [7, 9], faults: eventualFaults });
