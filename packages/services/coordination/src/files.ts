import type { ReadOptions } from "@coterie/log-engine";
import type { Wait } from "@coterie/ports";
import type { File } from "./core/machine.ts";
import type { Change, Content } from "./core/state.ts";
import type { Page } from "./core/tree.ts";

/** Options of a change. The change is made only if the conditions hold. */
export interface ChangeOptions extends Wait {
  /** The required revision of the file; 0: the file must not exist. Default: any revision. */
  readonly ifRevision?: number | undefined;
  /**
   * The exclusive lock that protects the change. Throws `StaleTokenError` if the lock is no longer held with this token, and
   * `OptionError` if it admits several holders.
   */
  readonly holding?: { readonly name: string; readonly token: number } | undefined;
}

export interface WriteOptions extends ChangeOptions {
  /** The file is removed when this node's session ends. Default: false. */
  readonly ephemeral?: boolean | undefined;
}

export interface ListOptions extends ReadOptions {
  /** The `next` of the previous page. */
  readonly after?: string | undefined;
  /** Names per page, at most 1,000. Default: 1,000. */
  readonly limit?: number | undefined;
}

export interface WatchOptions {
  /** Watches changes after this revision, such as the revision of a file that was read. Default: changes after the call. */
  readonly from?: number | undefined;
  /** Ends the watch, which throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** One of several changes that are made together. */
export interface FileChange {
  readonly path: string;
  /** The new content; null removes the file. If omitted, the file does not change, and only `ifRevision` is checked. */
  readonly content?: Content | null | undefined;
  /** The required revision of the file; 0: the file must not exist. Default: any revision. */
  readonly ifRevision?: number | undefined;
  /** The file is removed when this node's session ends. Default: false. */
  readonly ephemeral?: boolean | undefined;
}

/** The replicated tree of small files. */
export interface Files {
  /** Reads a file; null if it does not exist. Linearizable by default: see `consistency`. */
  read(path: string, options?: ReadOptions): Promise<File | null>;
  /** Writes a file. Creates the file and its parent folders if they do not exist. */
  write(
    path: string,
    content: Content,
    options?: WriteOptions,
  ): Promise<{ readonly revision: number; readonly instance: number }>;
  /** Makes all changes in order, or none of them. Resolves with the new revision of each file; 0 if the file does not exist. */
  transaction(
    changes: readonly FileChange[],
    options?: Omit<ChangeOptions, "ifRevision">,
  ): Promise<readonly number[]>;
  /** Removes a file. Resolves with false if it did not exist. */
  remove(path: string, options?: ChangeOptions): Promise<boolean>;
  /** Lists the names of a file's children, in pages. */
  list(path: string, options?: ListOptions): Promise<Page>;
  /**
   * Yields every change to the file and its descendants, once and in order. A reader may pause: the watch then continues with
   * the next change, or throws `WatchBehindError` if that change is no longer kept.
   */
  watch(path: string, options?: WatchOptions): AsyncIterable<Change>;
  /**
   * Caches a folder on this node: reads need no round trip and are never stale. Until the cache is disposed of, writers to the
   * folder wait until this node has seen their changes, or the node's lease has ended.
   */
  cache(folder: string): Cache;
}

/** A folder that this node reads from its own copy, which always includes all acknowledged changes. */
export interface Cache extends Disposable {
  /** Whether reads use this node's copy. Otherwise, for instance at first, reads go to the group. */
  readonly isCurrent: boolean;
  /** Reads a file; null if it does not exist. */
  read(path: string, wait?: Wait): Promise<File | null>;
  /** Lists the names of a file's children, in pages. */
  list(path: string, options?: Pick<ListOptions, "after" | "limit"> & Wait): Promise<Page>;
}
