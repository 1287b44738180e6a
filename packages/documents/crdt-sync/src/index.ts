export type { Closable } from "@coterie/node-kit";
export type { ServerAttachments } from "./attachments/server.ts";
export type { Content } from "./content.ts";
export { DocumentCopyError, DocumentDeletedError, DocumentsFullError, RequestError } from "./errors.ts";
export type { DocumentHistory, SavedVersion, VersionRef } from "./history/interface.ts";
export type { DocumentChange, Grant, HistoryOptions, ListOptions, ServeOptions, Visit } from "./options.ts";
export { type DocumentServer, serveDocuments } from "./serve.ts";
export type { DocumentHandle, DocumentOpener } from "./server/documents/handles.ts";
export type {
  DocumentChanges,
  DocumentInfo,
  DocumentsPage,
  ExportedDocument,
  ExportOptions,
} from "./server/documents/inventory.ts";
export type { SynchronizeOptions } from "./server/replication/copier.ts";
export type { ClientSelection } from "./server/replication/peer-calls.ts";
