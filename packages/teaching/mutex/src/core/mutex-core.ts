import type { Core, Effect, NodeId } from "@coterie/host";
import type { Joined, Message } from "../gen/mutex.ts";

export interface MutexCoreOptions {
  readonly id: NodeId;
  /** All participants, including this node. The list must be the same on every node. */
  readonly nodes: readonly NodeId[];
  /** Counts the restarts of this node. */
  readonly epoch: number;
  /** How long to wait for a reply before a message is sent again. */
  readonly resendIntervalMs: number;
}

export type OwnEffect =
  /** This node has the lock until `leave`. */
  | { readonly type: "entered" }
  /** This node may no longer be the only holder, because the others have replaced the token. */
  | { readonly type: "expelled" }
  /** A record is on disk. Pass its generation to `stored`. */
  | { readonly type: "stored"; readonly generation: number };

export type MutexEffect = Effect<Message, Joined, OwnEffect>;

/** An algorithm for mutual exclusion. A node has one request at a time. */
export interface MutexCore extends Core<Message, Joined, OwnEffect> {
  /** Requests the lock. The `entered` effect reports when it is granted. */
  enter(now: number): void;
  /** Releases the lock, or withdraws the request. */
  leave(now: number): void;
  /** Called when the record that this node has joined this generation is on disk. */
  stored?(generation: number, now: number): void;
  readonly sent: number;
}
