// A node's end of the connection to clients that have no member's rights.
export type { StandardSchema } from "../../blocks/jobs/input-schema.ts";
export type { ClientServer } from "../api.ts";
export type {
  ClientToken,
  MethodCall,
  OfferedGroup,
  OfferedMethod,
  ServeClientsOptions,
  SimulatedListener,
} from "./options.ts";
export { serveClients } from "./serve-clients.ts";
