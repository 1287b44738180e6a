// A node's end of the protocol between clients and nodes.
export { Access, denied, type Right, type Scope } from "./access.ts";
export type { Call, Caller, Method, Methods } from "./call.ts";
export * from "./fields.ts";
export { Gateway, type GatewayOptions } from "./gateway.ts";
export { catchUp, type LogRules, logMethods, logReply, type ServedLog } from "./served-log.ts";
export { defaultLimits, type GatewayLimits } from "./throttle.ts";
