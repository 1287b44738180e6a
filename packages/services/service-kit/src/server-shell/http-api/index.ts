// What the HTTP APIs of the console, of `coterie node` and of a gateway have in common.
export type * from "./backend.ts";
export { type Changes, parseChanges, unmetCondition } from "./changes.ts";
export { clusterMembers, clusterStatus } from "./cluster-views.ts";
export { type ConditionHeaders, entityTag, Preconditions } from "./conditions.ts";
export { checkUtf8, decodeBody, decodeParameters, decodeQuery } from "./decoding.ts";
export { HeldLocks, type LockAnswer, type Locks } from "./held-locks.ts";
export { nodeBody, sendAnswer } from "./node-server.ts";
export {
  consistencyOf,
  keyNotFound,
  Problem,
  timeoutMsOf,
  wellFormed,
  wholeNumber,
} from "./problem.ts";
export * from "./request.ts";
export { answerSafely, problemOf, type RoutedRequest, runRoute } from "./router.ts";
export { apiRoutes, keyRoutes } from "./routes.ts";
export { storeKeys } from "./store-keys.ts";
