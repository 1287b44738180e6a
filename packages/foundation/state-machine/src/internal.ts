// For Coterie's own packages. Any release may change these exports.

export { isResultFailure, isThenable } from "./results.ts";
export { beginSnapshot } from "./snapshot-records.ts";
