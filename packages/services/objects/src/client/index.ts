export { connectObjects } from "./client.ts";
export { GatewayError } from "./error.ts";
export type * from "./interface.ts";
export type { ProblemCode } from "./wire.ts";
