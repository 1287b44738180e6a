import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import type { Site, TransactionId } from "../core/transaction-id.ts";

/** Carries out one operation of a transaction at its participant, on any node. */
export type Perform = (operation: unknown) => Promise<unknown>;

/** The argument of `tx.on`: a participant of this node, or the address and session of another node's participant. */
export interface Target<Session> {
  /** The participant's name on its node: 1 to 64 characters of `[A-Za-z0-9._-]`. */
  readonly name: string;
  /** The participant's node. Default: this node. */
  readonly node?: NodeId | undefined;
  /** Creates the result of `tx.on`. Its methods pass operations to `perform`. Operations for other nodes must be JSON. */
  session(perform: Perform): Session;
}

/** A transaction that the participant has prepared and that is undecided, as far as the participant knows. */
export interface PreparedTransaction {
  readonly transaction: TransactionId;
  /** The list that `prepare` got, if it was stored. These participants may know the decision when the coordinator is down. */
  readonly participants?: readonly Site[] | undefined;
}

/** The parts of its node's host that a participant can use. */
export type ParticipantHost = Pick<Host, "id" | "clock" | "warn">;

/**
 * A resource that takes part in transactions: a database, a queue or a store of your own. It stores its data and its prepared
 * transactions. The node calls its methods and repeats them after failures, so `commit` and `abort` must be idempotent.
 *
 * For each transaction, `prepare`, `commit` and `abort` never overlap.
 */
export interface Participant<Session = unknown> extends Target<Session> {
  readonly node?: undefined;
  /**
   * True if other nodes have the same participant, with the same name and data. `recover` is then called repeatedly and
   * returns transactions whose node may have failed, so that another node can finish them.
   */
  readonly shared?: boolean | undefined;
  /**
   * True if prepared transactions may appear after the first `recover`, which is then called repeatedly. After a restart,
   * such a participant, like a shared one, may get `commit` for a transaction that `recover` has not returned. Default: false.
   */
  readonly recoversAgain?: boolean | undefined;
  /**
   * Called before the other methods, and repeated until it succeeds. Resolves with the undecided transactions that were
   * prepared before a restart. Their locks must be held again before it resolves. `host` has the node's id, clock and `warn`.
   */
  recover(host: ParticipantHost): Promise<readonly PreparedTransaction[]>;
  /** Carries out one operation. The first operation begins the transaction. Other transactions must not see its changes. */
  perform(transaction: TransactionId, operation: unknown): Promise<unknown>;
  /**
   * Resolves with `yes` once the changes are durable and can be committed after any crash, or with `read-only` if there are no
   * changes: the participant's part then ends. With other `participants`, a reader that holds locks should vote `yes`.
   * Rejects if the transaction cannot be committed; `abort` follows.
   */
  prepare(transaction: TransactionId, participants: readonly Site[]): Promise<"yes" | "read-only">;
  /**
   * Optional: called instead of `prepare` if the work function has thrown, possibly while operations are pending. Resolves with
   * false if a value that the transaction has read may be outdated, which counts as a conflict. `abort` follows.
   */
  validateReads?(transaction: TransactionId): Promise<boolean>;
  /** Makes the changes durable and visible. Resolves for an unknown transaction, because it is already committed. */
  commit(transaction: TransactionId): Promise<void>;
  /** Discards the changes. May be called at any time before `commit`, even for an unknown transaction. */
  abort(transaction: TransactionId): Promise<void>;
  /** Optional, for one-phase commit: commits without a separate vote. Must reject only if nothing was changed; `abort` follows. */
  commitAlone?(transaction: TransactionId): Promise<void>;
}
