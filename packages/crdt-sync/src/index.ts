export type { Content } from "./content.ts";
export { DocumentCopyError, DocumentDeletedError, DocumentsFullError, RequestError } from "./errors.ts";
export type { Grant, ListOptions, ServeOptions, Visit } from "./options.ts";
export type { DocumentInfo, DocumentsPage, ExportedDocument } from "./server/inventory.ts";
export { type DocumentServer, serveDocuments } from "./server/serve.ts";
