// For Coterie's own packages. Any release may change these exports.

export { agedMarks, type HistoryAges } from "./core/keyspace/history-ages.ts";
export { type AgedGroup, reportFullness, storingAges } from "./node/held-groups.ts";
export { storeMachines } from "./node/open.ts";
export { lengthenLeases, type StoreNode } from "./node/store-node.ts";
