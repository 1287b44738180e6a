// For Coterie's own packages. Any release may change these exports.

export { keptLinks, unusedMs } from "./link/outgoing.ts";
export { Window, type WindowLimits } from "./link/window.ts";
export { dropOversized, isOversized, type OutboxLimits, outboxLimits } from "./outbox/outbox.ts";
export { refuseGuessable } from "./security/secret-flaws.ts";
