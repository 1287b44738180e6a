// What clients and gateways send each other, besides the store's commands, queries and results. Fields may only be added.
import type { Done } from "../core/commands.ts";
import type { Bytes, KeyRange } from "../core/key-range.ts";
import type { Version } from "../core/keyspace/versions.ts";

/** The id of a lease is easy to guess. So a client renews or revokes a lease with the signatures that came with it. */
export interface Signed {
  readonly signatures: readonly string[];
}

export type Granted = Done & Signed;

/** The argument of the poll `changes`. */
export interface Cursor {
  readonly keys: KeyRange;
  /** The client has all changes up to this revision. */
  readonly after: number;
  /** The client also has this many changes of the next revision that changed these keys. */
  readonly skip: number;
  /** The `offset` of the last batch. It replaces `skip`, and spares the gateway reading these changes again. */
  readonly offset?: number | undefined;
  /** The revision of each shard when the watch began. A shard's changes up to there are left out. */
  readonly starts?: readonly number[] | undefined;
}

export interface ChangeBatch {
  /** In order. Those with a revision after `upTo` are the beginning of a revision that is too large for one batch. */
  readonly changes: readonly Version[];
  readonly upTo: number;
  /** Where the gateway has stopped in the revision after `upTo`, counting the changes of all keys. */
  readonly offset?: number;
  /** The oldest revision that can be read, if the next changes have been compacted. */
  readonly compacted?: number;
}

/** The revisions that a node had reached some time ago, the latest first. */
export type Samples = readonly (readonly [ageMs: number, revision: number])[];

/** The result of `recent`. A sharded store has samples for each shard, because an idle shard may still use a low revision. */
export type Recent = Samples | { readonly shards: readonly Samples[] };

/** The mark of the error with which the gateway of a sharded store refuses to open a session. */
export interface NoSessions {
  readonly hasNoSessions: true;
}

/** The result of `batchCounts`: how many calls may share one. 0: the gateway takes no such batch now. */
export interface BatchCounts {
  readonly writesMax: number;
  readonly getsMax: number;
}

/** Null: the key does not exist. Undefined: the client must read this key alone, and then gets its value or its error. */
export type Found =
  | readonly [value: Bytes, created: number, revision: number, version: number, lease: number]
  | null
  | undefined;

/** The result of `getMany`, in the order of its keys. */
export interface FoundKeys {
  readonly revision: number;
  readonly found: readonly Found[];
}
