export { atOnce, checkCallbacks, checkedVersion, commandBytes } from "./callbacks.ts";
export { encodeCommandIn, Slabs } from "./command.ts";
export {
  type DigestPart,
  type DigestRequest,
  type DigestSteps,
  differingParts,
  digestsAgree,
  namesOf,
  type StateDigest,
} from "./digest.ts";
export { type StateChange, StateImage } from "./images/state-image.ts";
export { inOnePiece } from "./replica.ts";
export { reserveOf, reserveStartOf } from "./reserve.ts";
export { isResultFailure, isThenable } from "./results.ts";
export { isServiceCommand, serviceCommands } from "./service/codecs.ts";
export { fingerprintOf } from "./service/fingerprint.ts";
export type * from "./service/messages.ts";
export { checkKey, errorOf } from "./service/outcome.ts";
export {
  commandsIn,
  type ServiceMachine,
  serviceMachine,
} from "./service/service-machine.ts";
export { type ShardAccess, shardsKey, shardsOf } from "./service/shard-access.ts";
export { sessionLimits } from "./sessions/session-limits.ts";
export { mergeChanges } from "./sessions/session-records.ts";
export { keysIn, textHash } from "./simple/state-hash.ts";
export { beginSnapshot } from "./snapshots/snapshot-records.ts";
export type { QueriedState } from "./state-machine.ts";
