/** The client: connects a browser page, or any program with a WebSocket, to a server's documents. */
export {
  type ConnectOptions,
  connectDocuments,
  type DocumentClient,
  type DocumentConnection,
  type OpenOptions,
} from "./client/client.ts";
export type { KeptDocument, RetryableRoom, Room, Status } from "./client/interface.ts";
export type { Presences } from "./client/presences.ts";
export type { Content } from "./content.ts";
export { RefusedError, RequestError, SyncProblemError } from "./errors.ts";
