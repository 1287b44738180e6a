import type { Core, Effect } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Joined, Message } from "../gen/mutex.ts";

export interface MutexCoreOptions {
  readonly id: NodeId;
  /** All participants, including this node. The list must be the same on every node. */
  readonly nodes: readonly NodeId[];
  /** Differs each time that this node opens the lock. It is not 0. */
  readonly process: number;
  /** How long to wait for a reply before a message is sent again. */
  readonly resendIntervalMs: number;
}

export type OwnEffect =
  /** This node has the lock until `leave`. */
  | { readonly type: "entered" }
  /** This node may no longer be the only holder, because the others have replaced the token. */
  | { readonly type: "expelled" }
  /** A node has other settings. */
  | { readonly type: "different" }
  /** A record is on disk. Pass its generation to `stored`. */
  | { readonly type: "stored"; readonly generation: number };

export type MutexEffect = Effect<Message, Joined, OwnEffect>;

/** A node's part in a lock. A node has one request at a time. */
export interface MutexCore extends Core<Message, Joined, OwnEffect> {
  /** Requests the lock. The `entered` effect reports when it is granted. */
  enter(now: number): void;
  /** Releases the lock, or withdraws the request. */
  leave(now: number): void;
  /** Called when the record that this node has joined this generation is on disk. */
  stored?(generation: number, now: number): void;
  readonly sent: number;
}

/** An algorithm for mutual exclusion. It runs inside `Peers`. */
export interface Algorithm extends MutexCore {
  /** Called before the first message of a node's process. That process has got none of the earlier messages. */
  meet(node: NodeId, hasRestarted: boolean, now: number): void;
}
