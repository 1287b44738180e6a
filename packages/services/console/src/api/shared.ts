// The parts of the HTTP API that do not depend on a server or a store. `coterie node` serves the same routes with them.

export { type Changes, parseChanges, unmetCondition } from "./changes.ts";
export { type ConditionHeaders, entityTag, Preconditions } from "./conditions.ts";
export { HeldLocks, type LockAnswer, type Locks } from "./held-locks.ts";
export { consistencyOf, keyNotFound, Problem, timeoutMsOf, wholeNumber } from "./problem.ts";
