import type { LogStatus, ReadOptions } from "@coterie/log-engine";
import type { Cancel, Wait } from "@coterie/ports";
import type { Batch, WriteResult } from "../core/batch.ts";
import type { Command, Done, Operation, Query, Refusal, Result } from "../core/commands.ts";
import type { Bytes, KeyRange } from "../core/key-range.ts";
import type { KeyValue, Version } from "../core/keyspace/versions.ts";
import type { ExplainFull } from "../errors.ts";

/** The backend of a store: a single group, several shards, or a gateway. */
export interface Base extends AsyncDisposable {
  propose(command: Command, wait?: Wait): Promise<Result>;
  read(query: Query, options?: ReadOptions): Promise<Result>;
  /** Follows the changes after a revision, by default after the latest revision that this node has applied. */
  follow(keys: KeyRange, after?: number): Position;
  /** The latest revision that this node has applied. */
  readonly revision: number;
  status(): LogStatus;
  metrics(): Readonly<Record<string, number>>;
  /** The size of the data as a share of its limit; null if this node holds no data. */
  fullness?(wait: Wait): Promise<number | null>;
  /** Set by the code that manages the limit. */
  explainFull?: ExplainFull;
  /** Whether every call goes over a network. */
  readonly isRemote?: boolean;
  /** Puts one key, if that is cheaper than a transaction whose result contains the previous entry. */
  put?(put: Put, wait: Wait): Promise<Written | Refusal>;
  /** Reads the latest entry of a key, if that is cheaper than a query. */
  get?(key: Bytes, options: ReadOptions): Promise<KeyValue | undefined>;
  /** Takes the place of `propose` for a batch whose writes may end at different times. */
  proposeEach?(batch: Batch, wait: Wait): Promise<WriteResult>[];
  /** The option of the log, if it was set. */
  readonly commandBytesMax?: number | undefined;
  /** Without an offer, `commandBytesMax` says whether the base takes batches. */
  readonly offer?: BatchOffer;
  /** Called for each new lease, if its commands need more than `propose`. */
  keepLease?(granted: Done): KeptLease;
}

/** What a client knows about the batches that its gateway takes. */
export interface BatchOffer {
  readonly writesMax: number;
  /** Whether the gateway's first answer is on its way. `wait` then waits briefly for it. */
  readonly isAwaited: boolean;
  wait(): Promise<void>;
}

export type Put = Extract<Operation, { readonly type: "put" }>;
export type Written = Pick<Done, "refused" | "revision">;

export interface KeptLease extends Pick<Base, "propose"> {
  /** Called when the lease is no longer renewed. */
  release(): void;
}

/** A position in the history of some keys. */
export interface Position {
  /** All changes up to this revision were returned. */
  readonly revision: number;
  /** Advances to the next change; returns undefined if this node does not know it yet. Throws `CompactedError`. */
  next(): Step | undefined;
  /**
   * Call it right after `next` has returned undefined. Calls `wake` later, when `next` may know more. The caller must call the
   * returned function in any case. Without this method, the caller waits for any change of the store.
   */
  sleep?(wake: () => void): Cancel;
  /** False while the caller must wait for any change of the store, instead of calling `sleep`. */
  readonly canSleep?: boolean;
}

/** A revision and its changes to the followed keys. The list may be empty. */
export interface Step {
  readonly revision: number;
  readonly changes: readonly Version[];
  /** Whether the next step continues this revision. */
  readonly isPartial?: boolean;
  /** About how many keys the position has read for this step, if they were more than its changes. */
  readonly work?: number;
}
