// For the packages of Coterie only. Any release may change these exports.

export type { HandlerCall, Middleware } from "./handlers/handler-call.ts";
export { handlerSignal } from "./handlers/handler-signal.ts";
export * from "./handlers/hook.ts";
export { checkMiddleware } from "./handlers/middleware.ts";
export type { Reloader, RunningSchedule } from "./handlers/reloader.ts";
export { decorated } from "./host/decorated.ts";
export { type DataFormat, formatOf, readFormatMarker } from "./host/folder-format.ts";
export type { GroupRegister } from "./host/group-register.ts";
export * from "./monitoring/host-metrics.ts";
export * from "./monitoring/metrics-text.ts";
export { LastAnswers } from "./network/dns-fallback.ts";
export { sendWhenRoom, waitForRoom } from "./network/outbox-room.ts";
export { HostRegister, type RegisterParts } from "./register/host-register.ts";
export { Stored as StoredRegister } from "./register/stored.ts";
export { backoffOf } from "./retries/backoff.ts";
