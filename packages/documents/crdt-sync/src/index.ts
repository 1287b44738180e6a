export type { ServerAttachments } from "./attachments/server.ts";
export type { Content } from "./content.ts";
export { DocumentCopyError, DocumentDeletedError, DocumentsFullError, RequestError } from "./errors.ts";
export type { DocumentHistory, SavedVersion, VersionRef } from "./history/interface.ts";
export type { DocumentChange, Grant, HistoryOptions, ListOptions, ServeOptions, Visit } from "./options.ts";
export type { SynchronizeOptions } from "./server/copier.ts";
export type {
  DocumentChanges,
  DocumentInfo,
  DocumentsPage,
  ExportedDocument,
  ExportOptions,
} from "./server/inventory.ts";
export type {
  ClientSelection,
  /** @deprecated Use `ClientSelection`. */
  ClientSelection as PageSelection,
} from "./server/peer-calls.ts";
export { type DocumentServer, serveDocuments } from "./server/serve.ts";
