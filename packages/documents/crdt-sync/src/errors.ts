import { shareClass } from "@coterie/node-kit/web-client";

/**
 * The server cannot open another document, because `openMax` documents are in use or because the server is shutting down.
 * - May have happened: no
 * - What to do: Retry later, raise `openMax`, or add a server.
 */
export class DocumentsFullError extends Error {
  readonly code = "SYNC_DOCUMENTS_FULL";
  override readonly name = "DocumentsFullError";
  /** Without `openMax`: the server is stopping. */
  constructor(openMax?: number) {
    super(
      openMax === undefined
        ? "No documents can be opened because the server is shutting down, or was closed."
        : `All ${openMax} documents that may be open at a time are in use. Raise openMax, or add a server.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    DocumentsFullError,
    "crdt-sync.DocumentsFullError",
  );
}

/** The server has closed a document for this client, and reconnecting will not help. The client keeps its changes. */
export class RefusedError extends Error {
  override readonly name = "RefusedError";
  readonly code: RefusedCode | (string & {});
  constructor(code: string, reason: string) {
    super(reason);
    this.code = code;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(RefusedError, "crdt-sync.RefusedError");
}

/** The reason for the code `replaced` when two writers have made different changes under one id. */
export function reusedReplica(replica: string): string {
  return `The server has other changes under the replica id ${replica}, so it cannot store this page's. Save them elsewhere, call deleteKept(name), and open new content without unsafeReplicaId.`;
}

/** Something does not work at the moment. The client keeps trying, and the room stays open. */
export class SyncProblemError extends Error {
  override readonly name = "SyncProblemError";
  readonly code: SyncProblemCode | (string & {});
  constructor(code: string, reason: string, options?: ErrorOptions) {
    super(reason, options);
    this.code = code;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    SyncProblemError,
    "crdt-sync.SyncProblemError",
  );
}

/**
 * The document was deleted, and its name cannot be used again.
 * - May have happened: no
 * - What to do: Create the document under a different name.
 */
export class DocumentDeletedError extends Error {
  readonly code = "SYNC_DOCUMENT_DELETED";
  override readonly name = "DocumentDeletedError";
  constructor(document: string) {
    super(`The document ${document} was deleted. Its name cannot be used again: choose another one.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    DocumentDeletedError,
    "crdt-sync.DocumentDeletedError",
  );
}

/**
 * `copy` was called with a source that does not exist, or with a target that already exists.
 * - May have happened: no
 * - What to do: Check the name of the source document, and choose an unused name for the copy.
 */
export class DocumentCopyError extends Error {
  readonly code = "SYNC_DOCUMENT_COPY";
  override readonly name = "DocumentCopyError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    DocumentCopyError,
    "crdt-sync.DocumentCopyError",
  );
}

/** A request for a document's versions or attachments has failed. The document stays open. */
export class RequestError extends Error {
  override readonly name = "RequestError";
  readonly code: RequestCode | (string & {});
  constructor(code: string, reason: string) {
    super(reason);
    this.code = code;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(RequestError, "crdt-sync.RequestError");
}

/** The values of `RefusedError.code`. */
export type RefusedCode =
  /**
   * `authorize` denied access to the document, or a client with read-only access sent a change. A server without `authorize` denies all clients that are not local.
   * - May have happened: not applicable
   * - What to do: Sign in again, grant the user access to the document, or give the server `authorize`. Then call `room.retry()`. The browser keeps the unsent changes.
   */
  | "forbidden"
  /**
   * Another client joined the document with the same replica id, or the server has changes that another client made under that id.
   * - May have happened: not applicable
   * - What to do: Remove `unsafeReplicaId`, and open each text or document only once on a server. Save the page's unsent changes elsewhere first.
   */
  | "replaced"
  /**
   * The document's name or the token is invalid. This code is also used when the client's copy or the stored copy of
   * the document does not match the server's schema, or exceeds a limit of `@coterie/crdt` that the message names.
   * - May have happened: not applicable
   * - What to do: Check the document's name and the server's `content`. If you have changed the type of the schema's root, undo that. Split a document that is too large.
   */
  | "invalid"
  /**
   * A message from the client exceeds the server's size limit.
   * - May have happened: not applicable
   * - What to do: Raise `messageBytesMax` on the server, then call `room.retry()`.
   */
  | "too-large"
  /**
   * The client already has `roomsMax` documents open.
   * - May have happened: not applicable
   * - What to do: Close other rooms or raise `roomsMax`, then call `room.retry()`.
   */
  | "limit"
  /**
   * The document was deleted on the server. The browser deletes its local copy too.
   * - May have happened: not applicable
   * - What to do: Close the room and tell the user that the document was deleted.
   */
  | "deleted"
  /**
   * The server rejected the client's origin. The client keeps trying to connect.
   * - May have happened: not applicable
   * - What to do: Add the client's origin to the server's `origins` option.
   */
  | "origin"
  /**
   * The client and the server run different major releases of Coterie. The message says which one is behind.
   * - May have happened: not applicable
   * - What to do: Upgrade that side, and reload an upgraded page. The client keeps trying to connect. With `keep`, unsent changes survive.
   */
  | "upgrade";

/** The values of `SyncProblemError.code`. */
export type SyncProblemCode =
  /**
   * The token function threw an error, or did not return in time. The client retries automatically.
   * - May have happened: not applicable
   * - What to do: Check the token function. If the function threw an error, `cause` contains that error.
   */
  | "token"
  /**
   * The server cannot open or store the document at the moment. The client retries automatically.
   * - May have happened: not applicable
   * - What to do: If the problem persists, check the server's log.
   */
  | "unavailable"
  /**
   * The address responds to HTTP requests, but does not accept WebSocket connections.
   * - May have happened: not applicable
   * - What to do: Check the path in the URL, and configure your proxy to forward WebSocket upgrades.
   */
  | "no-upgrade"
  /**
   * The browser does not allow a connection to the address, for example `ws:` from an HTTPS page.
   * - May have happened: not applicable
   * - What to do: Use a `wss:` address that the web page's content security policy allows.
   */
  | "blocked"
  /**
   * The client's presence state exceeds `presenceBytesMax`, so other clients cannot see that state.
   * - May have happened: not applicable
   * - What to do: Reduce the size of the presence state, or raise `presenceBytesMax` on the server.
   */
  | "presence-too-large"
  /**
   * The browser could not save its local copy, for example because the disk is full.
   * - May have happened: not applicable
   * - What to do: Ask the user to keep the browser tab open until their changes have reached the server.
   */
  | "storage";

/** The values of `RequestError.code`. */
export type RequestCode =
  /**
   * The client does not have permission to make this version or attachment request.
   * - May have happened: no
   * - What to do: Check what `authorize` returns for this user.
   */
  | "forbidden"
  /**
   * The server does not have the requested version or attachment.
   * - May have happened: no
   * - What to do: Check the id of the version or attachment, or list the available versions.
   */
  | "not-found"
  /**
   * The request is invalid, or the server does not support it.
   * - May have happened: no
   * - What to do: Correct the request or the server's options, as the message describes.
   */
  | "invalid"
  /**
   * The attachment or the request exceeds a size limit.
   * - May have happened: no
   * - What to do: Send less data, or raise `attachmentBytesMax` or `messageBytesMax` on the server.
   */
  | "too-large"
  /**
   * The document has no room for another attachment or version, or the client has too many pending requests.
   * - May have happened: no
   * - What to do: Remove attachments or named versions, wait for pending requests, or raise the limit named in the message.
   */
  | "limit"
  /**
   * The connection was lost, or the server could not complete the request.
   * - May have happened: yes
   * - What to do: Retry when the room is online. If the request modifies data, first check whether the previous attempt succeeded.
   */
  | "unavailable"
  /**
   * The server did not respond in time.
   * - May have happened: yes
   * - What to do: Retry, or raise `timeoutMs`. If the request modifies data, first check whether the previous attempt succeeded.
   */
  | "timeout"
  /**
   * The room was closed before the request completed, or before the document had loaded.
   * - May have happened: yes
   * - What to do: Open the room again. If the request modifies data, check whether it succeeded before you repeat it.
   */
  | "closed";
