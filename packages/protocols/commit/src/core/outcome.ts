import type { Site, TransactionId } from "./transaction-id.ts";

/** Why a transaction was aborted. An aborted transaction has changed nothing at any participant. */
export type AbortReason =
  /** The work function threw `error`. */
  | "thrown"
  /** A participant could not commit; `error` is the reason. */
  | "refused"
  /** The transaction conflicted with another transaction. The same work may succeed when it is retried. */
  | "conflict"
  /** The transaction was not decided within `timeoutMs`. */
  | "timeout"
  /** The caller's signal was aborted. */
  | "signal"
  /** This node stopped before the transaction was decided. */
  | "stopped";

/** The outcome of a transaction, as far as the caller's node knows it. */
export type Ending =
  | {
      readonly status: "committed";
      readonly transaction: TransactionId;
      /** Participants that have not yet confirmed the commit. They will commit without any action on your part. */
      readonly unfinished: readonly Site[];
      /** Heuristic outcomes: participants whose changes are lost, because an operator aborted them or a failover lost them. */
      readonly heuristic: readonly Site[];
    }
  | {
      readonly status: "aborted";
      readonly transaction: TransactionId;
      readonly reason: AbortReason;
      /** The participant that could not commit, if any. */
      readonly participant?: Site | undefined;
      readonly error?: unknown;
    }
  | {
      /** The outcome is still unknown. To learn it, call `transaction` again with the same `key`, or listen for `ended`. */
      readonly status: "in-doubt";
      readonly transaction: TransactionId;
      readonly reason: string;
    };
