import type { Bytes, KeyRange } from "./key-range.ts";
import type { Page } from "./keyspace/keyspace.ts";
import type { KeyValue } from "./keyspace/versions.ts";
import type { Leased } from "./lease-id.ts";

// The log contains the field names of these commands. Later releases must read old logs, so fields may only be added.

export type Target = "value" | "version" | "created" | "revision" | "lease";
export type Relation = "=" | "!=" | "<" | ">";

/** A condition for every key in a range. */
export interface Comparison {
  readonly keys: KeyRange;
  readonly target: Target;
  readonly relation: Relation;
  readonly operand: Bytes | number;
  /** Replaces `operand` if the id of a lease is not a safe integer. */
  readonly exactLease?: bigint;
}

export type Operation =
  | {
      readonly type: "put";
      readonly key: Bytes;
      readonly value: Bytes;
      readonly lease: number;
      readonly exactLease?: bigint;
    }
  | { readonly type: "delete"; readonly keys: KeyRange }
  | {
      readonly type: "get";
      readonly keys: KeyRange;
      readonly limit: number;
      /** Reads at this revision instead of the transaction's. A command with this field must have `version: 2`. */
      readonly revision?: number;
      /** In a query: also counts all keys of the range. */
      readonly counts?: boolean;
      /** In a query: the page ends with the entry that reaches this size. */
      readonly bytesMax?: number;
    };

/** Executes `do` if all comparisons hold, otherwise `else`, as one revision. */
export interface Transaction {
  readonly if: readonly Comparison[];
  readonly do: readonly Step[];
  readonly else: readonly Step[];
}

/** A nested transaction. Its comparisons see the state before the whole transaction. */
export interface Nested extends Transaction {
  readonly type: "nested";
}

export type Step = Operation | Nested;

/** If `guard` is set, the command is refused unless `Kept.changes` has the same value. */
export interface Guarded {
  readonly guard?: number;
  /**
   * The version that all members need before the log accepts the command; see `versions` in machine.ts. With version 2, a
   * transaction may change any number of keys, a lease may have any number of keys, and there may be ten times as many leases.
   */
  readonly version?: number;
}

export type Command = Guarded & OwnCommand;

type OwnCommand =
  | ({
      readonly type: "transaction";
      readonly after?: number;
      /** The share of the reserve that the transaction may fill. It is ignored before the first command of version 4. */
      readonly reserveShare?: number;
      /** The result has no answers. A command with this field must have `version: 6`. */
      readonly omitsAnswers?: true;
      /** The transaction is refused if any of these keys exists. They are among the keys that it may delete. */
      readonly spares?: readonly KeyRange[];
    } & Transaction)
  | {
      readonly type: "grant";
      readonly ttlMs: number;
      readonly lease?: number;
      readonly exactLease?: bigint;
      /** For a copy of another shard's lease, which may exist already: it lasts at least this long from now on. */
      readonly leftMs?: number;
    }
  | ({ readonly type: "renew" | "revoke" } & Leased)
  /** Advances log time. Like every command, a tick also ends expired leases. */
  | { readonly type: "tick" }
  | { readonly type: "compact"; readonly revision: number }
  /** Replaces the data that a server of another protocol stores next to the keys, such as its users. Adds no revision. */
  | { readonly type: "keep"; readonly kept: Bytes }
  | GroupsCommand;

/** Commands that only `ServerApi` proposes. They are not part of `Command`. */
export type ServerCommand = Guarded &
  /** Sets the maximum size of all keys and values. */
  (
    | { readonly type: "limit"; readonly bytesMax: number }
    /**
     * Adds entries from another store, which keep their revisions, and compacts up to `revision`. The store skips to `revision` if
     * it is behind. Watches do not report the entries. Their leases must exist.
     */
    | { readonly type: "load"; readonly revision: number; readonly entries: readonly KeyValue[] }
  );

/** The first command with at least this version gives the store a reserve for running work. */
export const reserveVersion = 4;
/** The version of batches, and of transactions without answers. */
export const batchVersion = 6;

export function isOfVersion2(
  command: Guarded & { readonly type: string; readonly exactLease?: bigint },
): boolean {
  const { type, version } = command;
  return (
    version === 2 ||
    version === reserveVersion ||
    (version === batchVersion && type === "tick") ||
    type === "limit" ||
    type === "load" ||
    (type === "grant" && command.exactLease !== undefined)
  );
}

/** Commands between the shards of a store. */
export type GroupsCommand =
  /** Advances the shard to a revision that another shard has reached. */
  | {
      readonly type: "advance";
      readonly revision: number;
      /** After a restore or a recovery: the skipped revisions can be neither read nor watched. */
      readonly isAfterLoss?: true;
    }
  /** Starts a migration to another shard. From then on, this shard refuses requests for the keys. */
  | { readonly type: "give"; readonly keys: KeyRange; readonly to: number; readonly pieceBytes: number }
  /** Adds the next piece of the migrating keys to the target shard, with their state at revision `until`. */
  | {
      readonly type: "take";
      readonly keys: KeyRange;
      readonly from: number;
      readonly until: number;
      readonly entries: readonly KeyValue[];
    }
  /** Ends the migration after the target shard has received all keys. */
  | { readonly type: "forget"; readonly until: number };

/** A read-only transaction at a revision; 0 means the latest revision. */
export interface Query extends Transaction {
  readonly revision: number;
  /** For a listing: its revision must be valid for the keys of all shards. */
  readonly isOfAllShards?: true;
}

/** A query that only reads one page of a range. */
export type Listing = Query & { readonly do: readonly [Extract<Operation, { readonly type: "get" }>] };

export function isListing(query: Query): query is Listing {
  return query.if.length === 0 && query.do.length === 1 && query.do[0]!.type === "get";
}

/** The result of a step: a put's previous entry, the number of deleted keys, a page, or a nested transaction's results. */
export type Answer = { readonly previous: KeyValue | null } | { readonly deleted: number } | Page | Answers;

export interface Answers {
  /** Whether all comparisons held. */
  readonly succeeded: boolean;
  readonly answers: readonly Answer[];
}

export interface Done extends Answers {
  readonly refused?: undefined;
  /** The store's revision after the command. */
  readonly revision: number;
  /** The id of the lease that the command granted; 0: none. */
  readonly lease: number;
  /** Of a query: the revision at which the store has continued after its latest restore or recovery. */
  readonly restoredAt?: number;
}

export type Refusal =
  /** The lease has ended (`lost`), or its id is already in use (`exists`). */
  | { readonly refused: "lost" | "exists"; readonly lease: number }
  | { readonly refused: "full" | "changes" | "leases" | "size" | "ranges"; readonly limit: number }
  /** `guard`: the data next to the keys changed. `elsewhere`: another shard owns a key. `giving`: a migration is running. */
  | { readonly refused: "guard" | "elsewhere" | "giving" }
  /** A key that the transaction spares exists. */
  | { readonly refused: "spared" }
  | { readonly refused: "compacted"; readonly revision: number; readonly compacted: number }
  | { readonly refused: "future"; readonly revision: number; readonly current: number };

export type Result = Done | Refusal;
