// The small helpers. Larger ones have their own entry points, so that a test loads only what it uses.
export { allowMissIfShort, allTrials, depth, isShort, slowUnless } from "./depth.ts";
export { idle, ManualClock } from "./manual-clock.ts";
export { needs } from "./needs.ts";
export { outcomeOf } from "./outcome.ts";
export { freePort, freePortRange, freePorts } from "./ports.ts";
export { temporaryFolder } from "./temporary-folder.ts";
export { eventually, until } from "./until.ts";
