import { eventualFaults, survivalSuite } from "./survival.ts";

/** A Kademlia table: `npm run simulate -- dht-kademlia`. */
export const suite = survivalSuite("dht-kademlia", "kademlia", { nodes: [5, 8], faults: eventualFaults });
