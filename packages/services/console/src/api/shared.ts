// The HTTP API for keys, locks and members, without a server. A console and `coterie node` each serve it with a backend.

export type * from "./backend.ts";
export { type Changes, parseChanges, unmetCondition } from "./changes.ts";
export { type ConditionHeaders, entityTag, Preconditions } from "./conditions.ts";
export { HeldLocks, type LockAnswer, type Locks } from "./held-locks.ts";
export { consistencyOf, keyNotFound, Problem, timeoutMsOf, wholeNumber } from "./problem.ts";
export { type ApiAnswer, type ApiRequest, isStream, type Routes } from "./request.ts";
export { apiRoutes } from "./routes.ts";
