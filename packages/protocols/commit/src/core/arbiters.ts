import type { NodeId } from "@coterie/ports";
import type { CommitEffect } from "./effects.ts";
import type { Site, TransactionId } from "./transaction-id.ts";

/** `too-old`: the deciding nodes' logs are younger than the transaction, so only another attempt can commit. */
export type Permission = "yes" | "wait" | "too-old";

/** The nodes that decide in place of the coordinator, which may have failed: acceptors, a replicated log or a quorum. */
export interface Arbiters {
  /** Returns the nodes that decide a transaction with participants on `nodes`. Empty if the coordinator decides. */
  choose(id: TransactionId, nodes: readonly NodeId[], hasShared: boolean): readonly NodeId[];
  /**
   * Returns the outcome of a transaction for which this coordinator has no decision, and whose participant knows of no quorum.
   * Returns undefined while a quorum may have committed it. `unsure`: the participant may have lost its record of the quorum.
   */
  presume(id: TransactionId, unsure: boolean, now: number): boolean | undefined;
  /** Returns the nodes that decide a transaction, as far as this node knows them. */
  membersOf(id: TransactionId): readonly NodeId[];
  /** Whether a transaction is so old that this node may have discarded its list of deciding nodes. */
  mayHaveDiscarded(id: TransactionId): boolean;
  /** Stores the list of deciding nodes before a participant of this node votes. */
  join(id: TransactionId, members: readonly NodeId[], whenDurable: readonly CommitEffect[]): void;
  /** Paxos Commit: waits for the acceptors' reports. Participants send their votes directly to the acceptors. */
  gather(id: TransactionId, members: readonly NodeId[], now: number): void;
  /** Paxos Commit: called when the coordinator has aborted. */
  stopGathering(id: TransactionId): void;
  /** Called when no participant has changed anything, so no decision is needed. */
  release(id: TransactionId, members: readonly NodeId[], now: number): void;
  /** Returns the start of a new transaction: `wanted`, or a later time if the deciding nodes need that. */
  startAt(wanted: number, now: number): number;
  /** Whether the coordinator may ask for votes. After `wait`, it is told with `resume`. `asks`: send any missing question. */
  mayPrepare(id: TransactionId, now: number, asks: boolean): Permission;
  /** Whether the replicated log is known to decide another node's branch. Call it again, because it may first have to ask. */
  mayTakeOver(id: TransactionId, now: number): boolean;
  /** Proposes to commit. Called when all participants have prepared. */
  propose(id: TransactionId, members: readonly NodeId[], now: number, prepared: readonly Site[]): void;
  /** Finds the outcome, or aborts an undecided transaction. Called when the coordinator does not respond or cannot continue. */
  terminate(id: TransactionId, members: readonly NodeId[], now: number, asker?: Site): void;
  /** Called when all participants have carried out the decision, so that it can be discarded. */
  ended(id: TransactionId, members: readonly NodeId[], now: number): void;
}

/** The members of three-phase commit for a transaction on these nodes. With fewer than three, no majority survives a crash. */
export function quorumOf(nodes: readonly NodeId[]): NodeId[] {
  const members = new Set(nodes);
  return members.size < 3 ? [] : [...members].sort();
}
