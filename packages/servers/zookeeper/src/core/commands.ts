import type { Identity } from "./acl.ts";
import type { StoredNode } from "./znode.ts";

/** An operation as the client sent it: the operation's type, and a record in jute. */
export type Operation = readonly [type: number, record: Uint8Array];

/** Consecutive writes of one client. */
export interface ClientWrite {
  readonly session: bigint;
  readonly connection: string;
  readonly who: readonly Identity[];
  readonly now: number;
  readonly operations: readonly Operation[];
  /** Whether the server that the client is connected to enforces quotas. */
  readonly hasQuotas?: boolean;
}

/** A log entry with the writes of a single client. */
export interface WriteCommand extends ClientWrite {
  readonly type: "write";
  /** For `reconfig`: the initial configuration of the servers. */
  readonly ensemble?: string | undefined;
}

/** The entries of the log. Field names are part of the stored format. */
export type Command =
  /** A client opens a session, or moves its session to another connection. */
  | {
      readonly type: "connect";
      readonly session: bigint;
      readonly password: Uint8Array;
      readonly timeoutMs: number;
      readonly connection: string;
      readonly isNew: boolean;
    }
  | WriteCommand
  /** Writes of several clients, in the order in which they arrived. */
  | { readonly type: "writes"; readonly writings: readonly ClientWrite[] }
  /** Nodes of another ZooKeeper, parents first. Allowed only while the tree is empty. */
  | {
      readonly type: "import";
      readonly from: string;
      readonly nodes: readonly StoredNode[];
      readonly zxid: number;
      readonly isLast: boolean;
    }
  | { readonly type: "close"; readonly session: bigint }
  /** Renews the sessions of active clients. Also advances log time while there are no writes. */
  | { readonly type: "touch"; readonly sessions: readonly bigint[] }
  /** Deletes empty containers, and TTL nodes that have expired at `now`, which is wall-clock time as in `mtime`. */
  | { readonly type: "sweep"; readonly now?: number }
  /** A reconfiguration was carried out, or has failed. */
  | { readonly type: "reconfigured"; readonly isDone: boolean; readonly now: number };

/** The reply to one operation. */
export type Reply = readonly [error: number, zxid: number, record: Uint8Array];

/** One reply per operation. There are fewer replies if the session has expired or has moved to another connection. */
export interface Result {
  /** For `writes`: the result of each client. */
  readonly results?: readonly Result[];
  readonly replies: readonly Reply[];
  readonly refused?: "session" | "moved" | "not-empty";
}
