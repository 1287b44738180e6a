import type { Core, Effect } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Message } from "../gen/election.ts";
import type { Elected, LeaderState } from "./leader-state.ts";

export interface ElectionCoreOptions {
  readonly id: NodeId;
  /** All nodes that may lead, including this node. Called whenever the list is needed. */
  readonly nodes: () => readonly NodeId[];
  readonly answerTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** How long a leader may be silent before another leader is elected. */
  readonly silenceMs: number;
}

export type ElectionEffect = Effect<Message, never, Elected>;

/** An election algorithm. It stores nothing on disk. */
export interface ElectionCore extends Core<Message, never, Elected> {
  readonly state: LeaderState;
  /** Number of messages sent, including the regular announcements of a leader. */
  readonly sent: number;
}
