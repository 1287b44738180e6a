// A node's end of the protocol between clients and nodes.
export { Access, denied, type Right, type Scope } from "./gateway/access.ts";
export type { Call, Caller, Method, Methods } from "./gateway/call.ts";
export * from "./gateway/fields.ts";
export { Gateway, type GatewayOptions } from "./gateway/gateway.ts";
export { catchUp, type LogRules, logMethods, logReply, type ServedLog } from "./gateway/served-log.ts";
export { defaultLimits, type GatewayLimits } from "./gateway/throttle.ts";
