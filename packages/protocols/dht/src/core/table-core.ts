import type { HybridClock } from "@coterie/clocks";
import type { Core, LateAnswers } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Contact, DhtRecord } from "../gen/dht.ts";
import type { CallRules, QuorumCall } from "./calls/quorum-call.ts";
import type { LinkRate } from "./calls/write-backlog.ts";
import type { Identifier } from "./identifiers.ts";
import type { Content } from "./storage/entry.ts";
import type { Replica, ReplicaOptions } from "./storage/replica.ts";

/** The nodes that own a key, and how they were found. */
export interface Route {
  /** The nodes that hold the key, the primary first. */
  readonly owners: readonly NodeId[];
  /** The nodes that were asked on the way to the owners, this node first. */
  readonly path: readonly NodeId[];
}

export interface TableCoreOptions extends ReplicaOptions, CallRules {
  readonly self: NodeId;
  readonly copies: number;
  /** Writer id in timestamps: unique for each process of this node. */
  readonly writer: string;
  readonly clock: HybridClock;
  /** Request numbers start after this one: see `Requests`. */
  readonly after: number;
  readonly lateAnswers?: LateAnswers;
  readonly linkRate?: LinkRate;
  /** The records found on disk. The node empties the list once the core exists. */
  readonly found: readonly DhtRecord[];
}

export type TableWarning =
  /** This node could not store values that it owns and lacks. */
  | "shortOfRoom"
  /** With `keepDeletedMs: Infinity`, this node lacks room for its tombstones, so the table drops the oldest. */
  | "dropsTombstones"
  /** This node has discarded values that the others may have deleted while it was away. */
  | "dropsValues"
  /** Most owners of some keys have failed together. */
  | "waitsForCopies";

/** Effects of a table besides sending and persisting. */
export type TableEffect =
  /** A read or write has completed. */
  | { readonly type: "done"; readonly call: QuorumCall }
  /** Not enough replicas have room. */
  | { readonly type: "full"; readonly call: QuorumCall }
  /** A write was not sent, because it would have waited too long for the links to its replicas. */
  | { readonly type: "overloaded"; readonly call: QuorumCall }
  /** All owners have the entries that this node stores, except for those that they cannot merge. `unmerged` is one such key. */
  | { readonly type: "settled"; readonly unmerged?: string | undefined }
  | { readonly type: "warning"; readonly kind: TableWarning }
  /** Two versions of this key cannot be merged, so its replicas differ. */
  | { readonly type: "unmerged"; readonly key: string }
  /** Another node has refused this node's value of a key, so the table has stopped here. */
  | { readonly type: "awayTooLong"; readonly key: string }
  /** All members have accepted a loss. */
  | { readonly type: "accepted" }
  | ({ readonly type: "found"; readonly number: number } & Route)
  /** Look up the nodes that follow an identifier on the ring. */
  | { readonly type: "seek"; readonly number: number; readonly id: Identifier }
  /** Connect to this node, because messages to it may follow. */
  | { readonly type: "connect"; readonly contact: Contact }
  /** The node was silent for a long time and can be disconnected. */
  | { readonly type: "disconnect"; readonly node: NodeId };

/** A table's core as seen by the node that runs it, independent of how other nodes are found. */
export interface TableCore<Message> extends Core<Message, DhtRecord, TableEffect> {
  readonly replica: Replica;
  readonly isLeaving: boolean;
  /** Whether there is no other node that could take over values. */
  readonly isAlone: boolean;
  /** If this node is alone: since when it misses nodes that have not left, or its start. Undefined if it misses none. */
  readonly missesPeersSince: number | undefined;
  /** Starts a write, or a read if there is no content. */
  call(key: string, content: Content | undefined, now: number, timeoutMs?: number): QuorumCall;
  /** The caller no longer waits for this call or lookup. */
  abandon(number: number): void;
  /** Returns the number that the `found` effect will have. */
  lookup(key: string, now: number): number;
  leave(now: number): void;
  /** Former members that may hold values. Undefined if this kind of table cannot know them. */
  readonly absent?: readonly NodeId[];
  /** Gives up the values of absent nodes. The returned function stops telling other members. */
  acceptLoss?(now: number): () => void;
  metrics(): Readonly<Record<string, number>>;
}
