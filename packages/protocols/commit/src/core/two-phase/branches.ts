import type { Backoff } from "../alarm.ts";
import type { Site, TransactionId } from "../transaction-id.ts";

/** The state of one transaction at one participant of this node. */
export interface Branch {
  readonly name: string;
  readonly transaction: TransactionId;
  /** The participant may abort on its own only before `prepared`. `forcing`, `forced`: an operator has decided. */
  phase: "working" | "preparing" | "prepared" | "committing" | "aborting" | "forcing" | "forced";
  operations: number;
  /** Whether `recover` has listed the transaction. That does not show how the participant has voted. */
  recovered: boolean;
  /** The other participants. */
  peers: readonly Site[];
  /** Whether `recover` has named the peers. Some participants do not store them. */
  hasStoredPeers?: boolean;
  /** Whether `prepare` has named no deciding nodes. It is not kept over a restart. */
  hasNoQuorum?: boolean;
  /** The incarnation of each participant that carried out its operations, by `siteKey`. It is not kept over a restart. */
  incarnations?: ReadonlyMap<string, number>;
  /** Whether the participant has given the work up on its own, without a vote or a decision. */
  isAbandoned?: boolean;
  /** The node had no record when the commit arrived, so the participant has most likely committed before. */
  isConfirming?: boolean;
  /** The participant has rejected such a commit. */
  isUnconfirmed?: boolean;
  /** While `working`: the time at which the participant aborts on its own. */
  expiresAt: number;
  backoff: Backoff;
  /** Start of the in-doubt period. */
  preparedAt: number;
  /** The operator's decision: true for commit. */
  forcedTo: boolean | undefined;
  /** Whether the operator's decision is durable. Only then does the participant carry it out. */
  isForceStored?: boolean;
  /** The deciding nodes have no decision to compare the operator's with. Each further request would add an entry to their log. */
  isUnknown?: boolean;
}

/**
 * `abandoned` does not prove that the transaction aborts. The work may have been a late copy of an operation for which an earlier
 * incarnation of this node has voted. `confirmed`: the participant has accepted a commit of which the node had no record.
 */
export type BranchOutcome = "committed" | "confirmed" | "aborted" | "abandoned" | "read-only";

export function keyOf(name: string, transaction: TransactionId): string {
  return `${name}/${transaction}`;
}

export function transactionOf(key: string): TransactionId {
  return key.slice(key.lastIndexOf("/") + 1);
}
