export { atOnce, checkCallbacks, checkedVersion, commandBytes } from "./callbacks.ts";
export { encodeCommandIn, Slabs } from "./command.ts";
export { inOnePiece } from "./replica.ts";
export { sessionLimits } from "./sessions/sessions.ts";
