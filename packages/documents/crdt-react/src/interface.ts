import type { Document, Schema, Text, ViewOf } from "@coterie/crdt";
import type { Presences, Status } from "@coterie/crdt-sync/client";

/** The result of `useDocument`. Its identity changes only with the name, the server or the account. */
export interface Shared {
  readonly name: string;
  /** The presence channel for an editor's carets. Its state is merged with the states of `usePresence`. */
  // biome-ignore lint/suspicious/noExplicitAny: each application has its own type of state.
  readonly others: Presences<any>;
}

export interface SharedDocument<S extends Schema> extends Shared {
  readonly content: Document<S>;
  /** The same as `content.root`. Write to it in event handlers; read with `useValue` while rendering. */
  readonly root: ViewOf<S>;
}

export interface SharedText extends Shared {
  readonly content: Text;
}

export interface DocumentStatus extends Status {
  /** Whether the document was loaded from this browser's copy or from the server. Until then, it is empty. */
  readonly isLoaded: boolean;
}
