export { connectObjects } from "./client.ts";
export { GatewayError } from "./error.ts";
export type * from "./interface.ts";
export type {
  /** @deprecated Use `ClientCallOptions`. */
  ClientCallOptions as PageCallOptions,
  /** @deprecated Use `ClientMethod`. */
  ClientMethod as PageMethod,
} from "./interface.ts";
export type { ProblemCode } from "./wire.ts";
