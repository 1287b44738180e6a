import type { Effect } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { LogRecord, Message } from "../gen/commit.ts";
import type { Ending } from "./outcome.ts";
import type { Site, TransactionId } from "./transaction-id.ts";

/** A call to a participant of this node. The node reports the result to the core. */
export type Task =
  | { readonly type: "recover" }
  | {
      readonly type: "prepare";
      readonly transaction: TransactionId;
      readonly participants: readonly Site[];
    }
  | { readonly type: "commit"; readonly transaction: TransactionId }
  | { readonly type: "abort"; readonly transaction: TransactionId };

/** Called when a transaction's state changes at this node's coordinator or at one of its participants. */
export type Observe = (transaction: TransactionId, state: StepState, participant?: string) => void;

/** The state of a transaction at a node. `prepared`: the participant has voted to commit and waits for the decision. */
export type StepState =
  | "working"
  | "voting"
  | "preparing"
  | "prepared"
  | "deciding"
  | "forcing"
  | "forced"
  | "committing"
  | "aborting"
  | "committed"
  | "aborted"
  | "read-only"
  | "in-doubt";

/** Why no node knows the outcome of a transaction. */
export type DoubtCause =
  /** The coordinator's folder is new or a copy. */
  | "lost-log"
  /** The coordinator has forgotten commits of that age. */
  | "forgotten"
  /** The replicated log does not know the coordinator's run. */
  | "unregistered"
  /** The deciding nodes may have lost or forgotten the decision. */
  | "unknown"
  | "other-acceptors";

/** Effects other than sending and persisting. */
export type OwnEffect =
  /** The decision to commit is durable: call `decided`. */
  | { readonly type: "decided"; readonly transaction: TransactionId }
  /** This node is a subordinate coordinator, and all its participants have prepared or have nothing to commit. */
  | { readonly type: "promised"; readonly transaction: TransactionId; readonly readOnly: boolean }
  /** The transaction has ended: resolves the caller's promise. */
  | { readonly type: "ended"; readonly ending: Ending }
  /** One-phase commit: the only participant is on this node and commits without a vote. */
  | {
      readonly type: "commit-alone";
      readonly transaction: TransactionId;
      readonly name: string;
      readonly operations: number;
    }
  /** A participant asks for an outcome, but may never get it. */
  | {
      readonly type: "unanswerable";
      readonly transaction: TransactionId;
      readonly site: Site;
      readonly cause: DoubtCause;
      readonly isForced?: true;
    }
  | { readonly type: "task"; readonly name: string; readonly task: Task }
  /** A node asks the replicated log to decide, through this member of the log. Pass the result to `answered`. */
  | {
      readonly type: "decide";
      readonly transaction: TransactionId;
      readonly commit: boolean;
      readonly ended: readonly TransactionId[];
      readonly participants: readonly Site[];
      /** If the log has neither this registration nor a decision, propose nothing, and pass false to `lookedUp`. */
      readonly registration?: TransactionId | undefined;
      readonly asker: NodeId;
    }
  /** A node asks whether the replicated log has a registration. Pass the result to `lookedUp`. */
  | { readonly type: "look-up"; readonly transaction: TransactionId; readonly asker: NodeId }
  /** A coordinator asks since when the replicated log decides. Pass the result to `tellAge`. */
  | { readonly type: "tell-age"; readonly transaction: TransactionId; readonly asker: NodeId }
  /** An operator's decision is durable: call `forced`. */
  | { readonly type: "forced"; readonly name: string; readonly transaction: TransactionId }
  /** An operator's decision differs from the coordinator's (`isForced`), or a participant has lost prepared changes. */
  | {
      readonly type: "damage";
      readonly name: string;
      readonly transaction: TransactionId;
      readonly commit: boolean;
      readonly isForced?: true;
    };

export type CommitEffect = Effect<Message, LogRecord, OwnEffect>;

export type MessageKind = NonNullable<Message["kind"]>;

export type Flags = Pick<Message, "unsure" | "forced" | "recovered" | "shared">;

/** Creates the effect that sends a message. `participant` is empty if the message concerns no single participant. */
export function sendTo(
  to: NodeId,
  transaction: TransactionId,
  kind: MessageKind,
  participant: string = "",
  { unsure, forced, recovered, shared }: Flags = {},
): CommitEffect {
  return {
    type: "send",
    to,
    message: {
      transaction,
      participant,
      kind,
      ...(unsure && { unsure }),
      ...(forced && { forced }),
      ...(recovered && { recovered }),
      ...(shared && { shared }),
    },
  };
}
