// For Coterie's own packages. Any release may change these exports.
export { storeMachines } from "./node/open.ts";
export { lengthenLeases } from "./node/store-node.ts";
