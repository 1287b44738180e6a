export type {
  GatewayCaller,
  GatewayOptions,
  Grant,
  Visit,
} from "./options.ts";
export { RefusedError } from "./refused.ts";
export { type Gateway, serveObjects } from "./serve.ts";
