// For Coterie's own packages. Any release may change these exports.
export { coordinationFloor, coordinationMachine } from "./core/machine.ts";
export type { CoordinationNode } from "./node/coordination.ts";
