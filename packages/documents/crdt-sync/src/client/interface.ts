import type { SyncProblemError } from "../errors.ts";
import type { Presences } from "./presences.ts";

/** The sync status of a document. */
export interface Status {
  /** Whether the client is connected to the server, and receives changes from other clients. */
  readonly isConnected: boolean;
  /**
   * Whether the server has applied and stored all changes in this document, however they have entered it. Also false if the
   * server has rejected a change, for example because the client has lost the right to write.
   */
  readonly isStored: boolean;
  /** Whether this browser has a complete copy of the document; false without `keep`. */
  readonly isKept: boolean;
  /** False if the client may only read; undefined until the server has replied. */
  readonly mayWrite: boolean | undefined;
  /** Why the server has closed the document. The client does not try again by itself, except after the codes `origin` and `upgrade`. */
  readonly error: Error | undefined;
  /** What does not work at the moment, while the client keeps trying. Being offline is not reported here. */
  readonly problem?: SyncProblemError | undefined;
  /** Whether the browser has promised not to delete its copies by itself; undefined without `keep`, and until it has answered. */
  readonly isPersistent?: boolean | undefined;
}

/** A document that is shared with a server. */
export interface Room extends Disposable {
  readonly status: Status;
  /** Calls `listener` whenever `status` changes; returns a function that removes the listener. */
  onStatus(listener: (status: Status) => void): () => void;
  /**
   * Resolves once the document is loaded from this browser's copy or from the server. Rejects with `status.error`, or with the
   * code `closed`, if the room fails or closes first. Once the error has cleared, this property is a new promise.
   */
  readonly loaded: Promise<void>;
  /** The other clients that have the document open. */
  // biome-ignore lint/suspicious/noExplicitAny: each application has its own type of state.
  readonly others: Presences<any>;
}

/** The room that `open` returns. */
export interface RetryableRoom extends Room {
  /** Clears `status.error` and joins again at once, with a new token. Has no effect after the code `deleted`. */
  retry(): void;
}

/** A document of which this browser has a copy. */
export interface KeptDocument {
  readonly name: string;
  /** The size of the stored updates. */
  readonly bytes: number;
  /** False only if the server has confirmed all changes in the copy. */
  readonly hasUnsent: boolean;
}
