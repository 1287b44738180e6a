import { refuseUnknown } from "../arguments.ts";
import type { Document } from "../document/document.ts";
import type { DocumentReplica } from "../document/document-replica.ts";
import type { Schema } from "../document/schema/schema.ts";
import { decodeDocumentVersion, encodeDocumentVersion } from "../document/version.ts";
import type { Replicated } from "../sequence/replicated.ts";
import { covers, decodeVersion, encodeVersion } from "../sequence/version.ts";

/** Anything that can be synchronised by exchanging versions. All data is encoded, so any channel can carry it. */
export interface SyncSource {
  /** The local version. */
  version(): Uint8Array;
  /** Local changes since the last call; undefined if there are none. */
  take(options?: { readonly compact?: true }): Uint8Array | undefined;
  /** The changes that a peer at a version lacks; undefined if there are none. Throws if any of these changes were discarded. */
  since(version: Uint8Array, summary?: Uint8Array): Uint8Array | undefined;
  /**
   * About 300 bytes to send with the current `version()`. With them, a peer's `since` returns only what is missing here, even if
   * the peer has discarded its deltas. Undefined for a small document. O(document).
   */
  summary?(): Uint8Array | undefined;
  /** Whether this replica has the option `history`; undefined if that is unknown. */
  keepsHistory?(): boolean | undefined;
  /** @deprecated Every peer does. */
  readsCompact?(version: Uint8Array): true;
  /** @deprecated Returns the same bytes. */
  portable?(bytes: Uint8Array): Uint8Array;
  /** Whether a peer at a version has changes that this replica lacks. Throws if the version is invalid. */
  lacks(version: Uint8Array): boolean;
  /** Applies a peer's update; returns the number of new operations. If the update is invalid, throws and changes nothing. */
  apply(update: Uint8Array): number;
  /** The size of pending updates, in bytes. */
  readonly pendingBytes: number;
  /** Records a peer's version, and discards history that is no longer needed. */
  readonly observe?: ((peer: string, version: Uint8Array) => void) | undefined;
}

/**
 * Makes a document usable for anti-entropy. With `forget`, history is discarded as soon as all members are known to have seen
 * it.
 */
export function documentSource<S extends Schema>(
  document: Document<S>,
  options: { readonly forget?: boolean | undefined } = {},
): SyncSource {
  refuseUnknown("documentSource", options, ["forget"]);
  const { forget = false } = options;
  const replica = document as unknown as DocumentReplica;
  const observe = (peer: string, bytes: Uint8Array): void => {
    document.observe(peer, decodeDocumentVersion(bytes));
    document.forget();
  };
  return {
    version: () => encodeDocumentVersion(document.version()),
    take: (options) => replica.takeUpdate(options),
    summary: () => replica.summary(),
    keepsHistory: () => replica.keepsHistory,
    readsCompact: () => true,
    portable: (bytes) => bytes,
    since(bytes, summary) {
      const [theirs, here] = [decodeDocumentVersion(bytes), document.version()];
      if (theirs.epoch > here.epoch) return undefined;
      if (theirs.epoch === here.epoch && theirs.mark === here.mark && covers(theirs.seen, here.seen))
        return undefined;
      return replica.updateSince(theirs, summary?.length ? summary : undefined);
    },
    lacks(bytes) {
      const [theirs, here] = [decodeDocumentVersion(bytes), document.version()];
      return theirs.epoch > here.epoch || !covers(here.seen, theirs.seen);
    },
    apply: (update) => document.apply(update).applied,
    get pendingBytes() {
      return document.pendingBytes;
    },
    observe: forget ? observe : undefined,
  };
}

/** Makes a text or list usable for anti-entropy. */
export function sequenceSource(sequence: Replicated): SyncSource {
  return {
    version: () => encodeVersion(sequence.version()),
    take: () => sequence.takeUpdate(),
    keepsHistory: () => (sequence as { readonly keepsHistory?: boolean }).keepsHistory,
    since(bytes) {
      const theirs = decodeVersion(bytes);
      return covers(theirs, sequence.version()) ? undefined : sequence.updateSince(theirs);
    },
    lacks: (bytes) => !covers(sequence.version(), decodeVersion(bytes)),
    apply: (update) => sequence.apply(update).applied,
    get pendingBytes() {
      return sequence.pendingBytes;
    },
  };
}
