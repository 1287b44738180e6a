import type { AllowUndefined } from "@coterie/clocks";
import { CorruptBytesError } from "../errors.ts";
import type { ApplyReport } from "../sequence/engine.ts";
import type { Compression } from "../sequence/formats/body.ts";
import type { GroupingUndo, UndoOptions } from "../sequence/undo/undo.ts";
import { DocumentReplica } from "./document-replica.ts";
import type { DocumentListener } from "./events.ts";
import { checkOptions, type DocumentEncodeOptions, type DocumentOptions } from "./options.ts";
import type { ChangeOf, Schema, ValueAt, ValueOf, ViewOf } from "./schema/schema.ts";
import { checkDocumentSchema } from "./schema/shape.ts";
import type { DocumentVersion } from "./version.ts";

/** A document with schema `S`, which is replicated as a whole. */
export interface Document<in out S extends Schema> {
  /** The id of this writer. */
  readonly replica: string;
  /** The content, for reading and writing. Each change outside of `transact` is a transaction of its own. */
  readonly root: ViewOf<S>;
  /** The content as plain data. */
  value(): ValueOf<S>;
  /**
   * Makes the document equal to a value of the form that `value()` returns. Writes only the difference, in one transaction, and
   * nothing if there is no difference. Throws InvalidValueError without changing anything if the value does not fit the schema,
   * or if a part cannot take it, such as a `gSet` that would lose an element.
   */
  assign(value: ValueOf<S>): void;
  /**
   * Like `assign`, for the part at a path of field names, record keys and indexes of a `listOf`. Adds missing record keys, but
   * a key of a `removeWinsRecord` only with its whole value. Compares all of that part, and nothing else.
   */
  assignAt<const P extends readonly (string | number)[]>(path: P, value: ValueAt<S, P>): void;
  /**
   * Runs several changes and reports them as one event. There is no rollback: if `changes` throws, earlier changes are kept and
   * reported. The error is then rethrown, with listener errors in its property `suppressed`. Throws InvalidArgumentError if
   * `changes` returns a promise, because a transaction ends when the function returns.
   */
  transact<T>(changes: (root: ViewOf<S>) => T): T;
  /**
   * Registers a listener for every transaction and applied update; returns a function that removes the listener. All listeners
   * receive all events in order. If a listener changes the document, the new event is delivered after all listeners have
   * received the earlier events. Listeners may cause up to 65,536 events in a row. The `value` of a change is computed when it
   * is read. Listener errors are thrown by the (outermost) call that caused the event, after all listeners were notified;
   * several errors are combined in an AggregateError. Calling `onChange` visits every unpacked text.
   */
  onChange(listener: DocumentListener<ChangeOf<S>>): () => void;
  /** Starts an undo history for local transactions. Calling it visits every unpacked text. */
  trackUndo(options?: UndoOptions): GroupingUndo;

  /**
   * Returns the local changes since the last call, to send to all other replicas, together with remote changes received in
   * between. Returns undefined if there are no new local changes.
   */
  takeUpdate(): Uint8Array | undefined;
  /**
   * Returns the changes that a replica at `version` lacks. Throws HistoryForgottenError if these changes were discarded. The
   * result is empty if the other replica has discarded more history: this replica must discard the same history first.
   */
  updateSince(version: DocumentVersion): Uint8Array;
  /**
   * Applies one update completely or not at all. To apply several updates, pass them one at a time. An update that depends on
   * missing changes is buffered and reported. Also accepts a whole document from `encode`, and applies what is new in it.
   * Throws CorruptBytesError, InvalidUpdateError, ReplicaReusedError, LimitExceededError, PendingFullError, or
   * HistoryForgottenError for an update from before history was discarded, without changing anything. Listener errors are
   * thrown at the end.
   */
  apply(update: Uint8Array): ApplyReport;
  /** The operations that this replica has seen. */
  version(): DocumentVersion;
  /** The size of pending updates, in bytes. */
  readonly pendingBytes: number;
  /**
   * Encodes the whole document for storage. Equal states have equal bytes. The option `history` includes all retained history.
   * Without this option, the decoded document cannot show earlier versions.
   */
  encode(options?: DocumentEncodeOptions): Uint8Array;
  /**
   * The document at an earlier `version()`. O(history). Throws HistoryNotKeptError if the option `history` is not set or the
   * history of that version was discarded, and UnknownVersionError if this replica lacks changes in the version.
   */
  at(version: DocumentVersion): ValueOf<S>;
  /** The changes from one version to another, forwards or backwards, in the format of events. Has the same errors as `at`. */
  diff(before: DocumentVersion, after: DocumentVersion): readonly ChangeOf<S>[];

  /** Records the `version()` reported by a member, for `forget`. */
  observe(member: string, version: DocumentVersion): void;
  /**
   * Permanently discards tombstones and history once all members are known to be at exactly this version. Returns false if some
   * members are not, if the option `members` is not set, or if there is nothing to discard. Other members discard the same
   * history when they apply `updateSince`, and rebase their later changes automatically. Invalidates earlier cursors and undo
   * steps.
   */
  forget(): boolean;
  /**
   * Discards tombstones and history for all replicas, even for those that have not seen all of it. Call this on a single
   * replica, such as a server: if two replicas discard history independently, they can never be synchronised again. Replicas
   * that have seen everything continue with `updateSince`. Other replicas must first apply the returned update, and then rebase
   * their own changes, so store it for as long as replicas may be offline. Returns undefined if there is nothing to discard.
   */
  forgetForAll(): Uint8Array | undefined;
}

/** Creates an empty document. Throws InvalidArgumentError for an invalid schema or option. */
export function createDocument<const S extends Schema>(
  schema: S,
  options: AllowUndefined<DocumentOptions> = {},
): Document<S> {
  checkDocumentSchema(schema);
  return new DocumentReplica(schema, options as DocumentOptions) as unknown as Document<S>;
}

/**
 * Decodes a document from the bytes of `encode`. Throws CorruptBytesError, InvalidUpdateError or LimitExceededError. For
 * compressed bytes, pass the compression with which they were encoded.
 */
export function decodeDocument<const S extends Schema>(
  schema: S,
  bytes: Uint8Array,
  options: AllowUndefined<DocumentOptions & { readonly compression?: Compression }> = {},
): Document<S> {
  checkDocumentSchema(schema);
  checkOptions(options as DocumentOptions);
  // Without bytes, DocumentReplica would create an empty document.
  if (bytes === undefined) throw new CorruptBytesError("there are none");
  return new DocumentReplica(schema, options as DocumentOptions, bytes) as unknown as Document<S>;
}
