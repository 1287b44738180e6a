import type { DocumentVersion, Version } from "@coterie/crdt";
import type { AuthoredText, Difference } from "@coterie/crdt/history";
import type { Content } from "../content.ts";

/** A state of a document that the server keeps. */
export interface SavedVersion {
  readonly id: string;
  /** Undefined for an automatic version. */
  readonly name: string | undefined;
  /** When a named version was saved, or when the last change in an automatic version arrived. Milliseconds since 1970. */
  readonly timeMs: number;
  /** Up to 100 users who have changed the document since the previous version. */
  readonly users: readonly string[];
  /** The user who saved a named version. */
  readonly savedBy: string | undefined;
}

/** The id of a saved version, a date that selects the last version saved by then, or any earlier `version()` of the document. */
export type VersionRef = string | Date | Version | DocumentVersion;

export interface HistoryWait {
  readonly signal?: AbortSignal | undefined;
  /** Default: 60,000 in a client, and no limit on the server. */
  readonly timeoutMs?: number | undefined;
}

/**
 * The history of a served document. `Value` is `string` for a text, and the type of `value()` for a document. All methods throw
 * `RequestError`: `not-found` if the server does not keep the version, `forbidden` if the grant does not allow the call, and
 * `invalid` for an invalid argument or a server without the option `history`.
 */
export interface DocumentHistory<Value = unknown> {
  /** The named and automatic versions, oldest first. */
  list(wait?: HistoryWait): Promise<readonly SavedVersion[]>;
  /** Saves the current state as a named version. Requires write access. Fails with `limit` if there is no space left. */
  save(name: string, wait?: HistoryWait): Promise<SavedVersion>;
  read(version: VersionRef, wait?: HistoryWait): Promise<Value>;
  /** Returns a version as a detached text or document, for example to show it in an editor. */
  load(version: VersionRef, wait?: HistoryWait): Promise<Content>;
  /** The differences from one version to another; by default, to the current state on the server. */
  diff(from: VersionRef, to?: VersionRef, wait?: HistoryWait): Promise<readonly Difference[]>;
  /** Who wrote each piece of each text; by default, in the current state on the server. */
  authors(version?: VersionRef, wait?: HistoryWait): Promise<readonly AuthoredText[]>;
  /** Saves the current state as a version, then restores `version` by writing a new change. Requires write access. */
  restore(version: VersionRef, wait?: HistoryWait): Promise<void>;
  /** Permanently deletes a saved version. Requires write access. */
  remove(id: string, wait?: HistoryWait): Promise<void>;
}
