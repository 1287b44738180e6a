// What the HTTP APIs of the console, of `coterie node` and of a gateway have in common.
export type * from "./http-api/backend.ts";
export { type Changes, parseChanges, unmetCondition } from "./http-api/changes.ts";
export { clusterMembers, clusterStatus } from "./http-api/cluster-views.ts";
export { type ConditionHeaders, entityTag, Preconditions } from "./http-api/conditions.ts";
export { checkUtf8, decodeBody, decodeParameters, decodeQuery } from "./http-api/decoding.ts";
export { HeldLocks, type LockAnswer, type Locks } from "./http-api/held-locks.ts";
export { nodeBody, sendAnswer } from "./http-api/node-server.ts";
export {
  consistencyOf,
  keyNotFound,
  Problem,
  timeoutMsOf,
  wellFormed,
  wholeNumber,
} from "./http-api/problem.ts";
export * from "./http-api/request.ts";
export { answerSafely, problemOf, type RoutedRequest, runRoute } from "./http-api/router.ts";
export { apiRoutes, keyRoutes } from "./http-api/routes.ts";
export { storeKeys } from "./http-api/store-keys.ts";
