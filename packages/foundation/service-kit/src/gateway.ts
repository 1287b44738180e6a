// A node's end of the protocol between clients and nodes.
export { Access, denied, type Right, type Scope } from "./remote/access.ts";
export type { Call, Caller, GatewayLimits, Method, Methods } from "./remote/connection.ts";
export * from "./remote/fields.ts";
export { Gateway, type GatewayOptions } from "./remote/gateway.ts";
export { catchUp, type LogRules, logMethods, logReply, type ServedLog } from "./remote/served-log.ts";
export { defaultLimits } from "./remote/throttle.ts";
