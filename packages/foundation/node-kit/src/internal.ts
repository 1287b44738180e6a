// For the packages of Coterie only. Any release may change these exports.

export * from "@coterie/options/internal";
export { backoffOf } from "./backoff.ts";
export { decorated } from "./decorated.ts";
export { type DataFormat, formatOf, readFormatMarker } from "./folder-format.ts";
export type { HandlerCall, Middleware } from "./handlers/handler-call.ts";
export * from "./handlers/hook.ts";
export { checkMiddleware } from "./handlers/middleware.ts";
export type { Reloader, RunningSchedule } from "./handlers/reloader.ts";
export { LastAnswers } from "./last-answers.ts";
export { sendWhenRoom } from "./outbox-room.ts";
