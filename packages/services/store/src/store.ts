import type { LogStatus, ReadOptions } from "@coterie/log-engine";
import type { Wait } from "@coterie/ports";
import type { Data, Keys } from "./bytes.ts";
import type { Entry } from "./entry.ts";
import type { PutOptions, Step, Txn, TxnResult } from "./transaction.ts";

export interface GetOptions extends ReadOptions {
  /** The revision to read. Default: the latest. */
  readonly revision?: number | undefined;
}

export interface RangeOptions extends GetOptions {
  /** Entries per page, at most 1,000. Default: 1,000. */
  readonly limit?: number | undefined;
}

/** A page of keys in order, at one revision. */
export interface Page {
  readonly entries: readonly Entry[];
  /** The revision of the page. To miss no changes, watch from the next revision. */
  readonly revision: number;
  /** The rest of the range, to be read at the page's `revision`; null after the last page. */
  readonly rest: Keys | null;
}

export interface WatchOptions {
  /** The first revision to watch. Default: the revision after the latest one that this member has applied. */
  readonly from?: number | undefined;
  /** Ends the watch. The iterator then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
}

/** A change of a key. */
export interface Change {
  readonly type: "put" | "delete";
  readonly key: string;
  readonly keyBytes: Uint8Array;
  readonly revision: number;
  /** The new entry; null if the key was deleted. */
  readonly entry: Entry | null;
  /** The previous entry; null if the key did not exist. */
  readonly previous: Entry | null;
  /** Whether the next change of the watch belongs to the same revision. */
  readonly more: boolean;
}

/** Iterates over changes in the order in which they were made. */
export interface Watch extends AsyncIterableIterator<Change, undefined, undefined>, AsyncDisposable {
  /** The watch has returned all changes up to this revision. To resume later, watch from the next revision. */
  readonly revision: number;
}

export interface LeaseOptions extends Wait {
  /** How long the lease lasts after its last renewal: from 100 to 2,592,000,000 (30 days). */
  readonly ttlMs: number;
}

/** A lease, which is renewed until it is disposed of or this process stops. */
export interface Lease extends AsyncDisposable {
  readonly id: number;
  /** Aborted with a `LeaseLostError` when the lease may have ended. The work that the lease protects must then stop. */
  readonly lost: AbortSignal;
}

/**
 * A replicated store of ordered keys and values, with the data model of etcd. Every member can serve all calls.
 *
 * All calls throw `StoreOptionError` for invalid arguments, and the errors of the log's `propose` and `read`: `mayCommit` tells
 * whether a change may still take effect.
 */
export interface Store extends AsyncDisposable {
  /** Reads a key; null if it does not exist. Linearizable by default. Throws `CompactedError`, `FutureRevisionError`. */
  get(key: Data, options?: GetOptions): Promise<Entry | null>;
  /** Sets a key. Resolves with the new revision. Throws `LeaseLostError`, `StoreLimitError`. */
  put(key: Data, value: Data, options?: PutOptions & Wait): Promise<number>;
  /**
   * Deletes keys. Resolves with the number of deleted keys. A range that is too large for one transaction is deleted in several.
   * Use `txn` to delete all keys or none. Both refuse a range that includes other keys along with existing ones under `$objects/`.
   */
  delete(keys: Keys, options?: Wait): Promise<number>;
  /** Reads one page of a range. Throws `CompactedError`, `FutureRevisionError`. */
  range(keys: Keys, options?: RangeOptions): Promise<Page>;
  /** Reads a whole range at one revision. Throws `CompactedError` if the revision is compacted before the end. */
  entries(keys: Keys, options?: RangeOptions): AsyncIterable<Entry>;
  /** Executes `do` if all conditions hold, otherwise `else`, atomically in one revision. Throws the same errors as `put`. */
  txn<const Do extends readonly Step[] = readonly [], const Else extends readonly Step[] = readonly []>(
    txn: Txn<Do, Else>,
    options?: Wait,
  ): Promise<TxnResult<Do, Else>>;
  /**
   * Yields every change of these keys once and in order, even across leader changes. Throws `CompactedError` if the reader is
   * so slow that the next changes have been compacted, or if `from` follows a revision that the store has lost or never had.
   * Throws `StoppedError` when the store is disposed of.
   */
  watch(keys: Keys, options?: WatchOptions): Watch;
  /** Creates a lease. When it ends, its keys are deleted. Throws `StoreLimitError`. */
  lease(options: LeaseOptions): Promise<Lease>;
  /** Discards the history before this revision. Revisions older than the latest 100,000 are compacted automatically. */
  compact(revision: number, options?: Wait): Promise<void>;
  /** The latest revision that this member has applied. */
  readonly revision: number;
  status(): LogStatus;
  /** Counters and gauges of the store and its log, by name. */
  metrics(): Readonly<Record<string, number>>;
}
