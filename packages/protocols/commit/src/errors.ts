import { isError } from "@coterie/node-kit";
import { shareClass } from "@coterie/options";

/**
 * The transaction was aborted because it conflicted with another one, for example an older transaction that needed one of
 * its locks.
 * - May have happened: no
 * - What to do: Run the transaction again, or set `attemptsMax` to retry automatically.
 */
export class ConflictError extends Error {
  readonly code = "COMMIT_CONFLICT";
  override readonly name = "ConflictError";
  readonly mayCommit = false;

  constructor(participant: string, wasWaiting: boolean = false, options?: ErrorOptions) {
    super(
      wasWaiting
        ? `The transaction gave way to avoid a deadlock while it waited for ${participant}. Set attemptsMax to call the work function again, or use the participants in the same order everywhere.`
        : `An older transaction needed a lock that this one held in ${participant}. Set attemptsMax to call the work function again.`,
      options,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ConflictError, "commit.ConflictError");
}

/**
 * An operation arrived after its transaction had ended or had been aborted. This error does not indicate whether the transaction
 * itself committed.
 * - May have happened: no
 * - What to do: Await every operation inside the transaction's function. Check the transaction's outcome before you start a new one.
 */
export class EndedError extends Error {
  readonly code = "COMMIT_ENDED";
  override readonly name = "EndedError";
  readonly mayCommit = false;

  constructor(transaction: string, where?: string) {
    super(
      `Transaction ${transaction} has ended${where === undefined ? "" : ` at ${where}`}. Start a new one.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(EndedError, "commit.EndedError");
}

/**
 * The participant does not exist, is unreachable, has restarted, or is still recovering its prepared transactions.
 * - May have happened: no
 * - What to do: Check that the participant is listed in `participants` on the node that hosts it and that the node is
 *   reachable, then run the
 *   transaction again.
 */
export class UnavailableError extends Error {
  readonly code = "COMMIT_UNAVAILABLE";
  override readonly name = "UnavailableError";
  readonly mayCommit = false;

  constructor(participant: string, options?: ErrorOptions) {
    const why = isError(options?.cause) ? ` Cause: ${options.cause.message}` : "";
    super(
      `${participant} is not available. Check that it is among the participants of createCoordinator on its node, and that the node can be reached.${why}`,
      options,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(UnavailableError, "commit.UnavailableError");
}

/**
 * The transaction committed, but one participant lost its prepared changes because of a manual rollback or a failover to a lagging
 * replica.
 * - May have happened: yes
 * - What to do: Manually repair the data of the participant that lost its changes. Do not run the transaction again,
 *   because the other participants
 *   have committed it.
 */
export class LostError extends Error {
  readonly code = "COMMIT_LOST";
  override readonly name = "LostError";

  constructor(transaction: string, participant: string) {
    super(
      `${participant} has lost its part of the committed transaction ${transaction}, through a failover to a replica that lagged or a manual rollback. Repair its data.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(LostError, "commit.LostError");
}
