export type { GatewayOptions, Grant, PageCaller, Visit } from "./options.ts";
export { RefusedError } from "./refused.ts";
export { type Gateway, serveObjects } from "./serve.ts";
