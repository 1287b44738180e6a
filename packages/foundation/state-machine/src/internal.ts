export { atOnce, checkCallbacks, checkedVersion, commandBytes } from "./callbacks.ts";
export { encodeCommandIn, Slabs } from "./command.ts";
export { inOnePiece } from "./replica.ts";
export { reserveOf, reserveStartOf } from "./reserve.ts";
export { isResultFailure, isThenable } from "./results.ts";
export { mergeChanges } from "./sessions/session-records.ts";
export { sessionLimits } from "./sessions/sessions.ts";
export { beginSnapshot } from "./snapshots/snapshot-records.ts";
