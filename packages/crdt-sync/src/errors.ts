/** No document can be opened: `openMax` documents are open, or the server is stopping. */
export class DocumentsFullError extends Error {
  readonly code = "SYNC_DOCUMENTS_FULL";
  override readonly name = "DocumentsFullError";
  /** Without `openMax`: the server is stopping. */
  constructor(openMax?: number) {
    super(
      openMax === undefined
        ? "No documents can be opened because the server stops."
        : `All ${openMax} documents that may be open at a time are in use. Raise openMax, or add a server.`,
    );
  }
}

/** The server has closed a document for this page, and reconnecting will not help. The page keeps its changes. */
export class RefusedError extends Error {
  override readonly name = "RefusedError";
  /** `forbidden`, `replaced`, `invalid`, `too-large`, `limit`, `account`, `deleted` or `origin`. */
  readonly code: string;
  constructor(code: string, reason: string) {
    super(reason);
    this.code = code;
  }
}

/** Something does not work at the moment. The client keeps trying, and the room stays open. */
export class SyncProblemError extends Error {
  override readonly name = "SyncProblemError";
  /** `token`, `unavailable`, `no-upgrade`, `blocked`, `presence-too-large` or `storage`. */
  readonly code: string;
  constructor(code: string, reason: string, options?: ErrorOptions) {
    super(reason, options);
    this.code = code;
  }
}

/** The document was deleted with `delete`, and its name cannot be used again. */
export class DocumentDeletedError extends Error {
  readonly code = "SYNC_DOCUMENT_DELETED";
  override readonly name = "DocumentDeletedError";
  constructor(document: string) {
    super(`The document ${document} was deleted. Its name cannot be used again: choose another one.`);
  }
}

/** `copy` was called for a document that does not exist, or with a target that exists. */
export class DocumentCopyError extends Error {
  readonly code = "SYNC_DOCUMENT_COPY";
  override readonly name = "DocumentCopyError";
}

/** A request for a document's versions or attachments has failed. The document stays open. */
export class RequestError extends Error {
  override readonly name = "RequestError";
  /** `forbidden`, `not-found`, `invalid`, `too-large`, `limit`, `unavailable`, `timeout` or `closed`. */
  readonly code: string;
  constructor(code: string, reason: string) {
    super(reason);
    this.code = code;
  }
}
