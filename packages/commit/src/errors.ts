/** An older transaction needed a lock that this transaction held. The same work may succeed when it is retried. */
export class ConflictError extends Error {
  readonly code = "COMMIT_CONFLICT";
  override readonly name = "ConflictError";
  readonly mayCommit = false;

  constructor(participant: string) {
    super(
      `An older transaction needed a lock that this one held in ${participant}. Set attemptsMax to call the work function again.`,
    );
  }
}

/** An operation arrived after its transaction had ended or had been aborted by the participant. The operation had no effect. */
export class EndedError extends Error {
  readonly code = "COMMIT_ENDED";
  override readonly name = "EndedError";
  readonly mayCommit = false;

  constructor(transaction: string, where?: string) {
    super(
      `Transaction ${transaction} has ended${where === undefined ? "" : ` at ${where}`}. Start a new one.`,
    );
  }
}

/** The participant does not exist, cannot be reached, or has not yet recovered its prepared transactions. */
export class UnavailableError extends Error {
  readonly code = "COMMIT_UNAVAILABLE";
  override readonly name = "UnavailableError";
  readonly mayCommit = false;

  constructor(participant: string, options?: ErrorOptions) {
    const why = options?.cause instanceof Error ? ` Cause: ${options.cause.message}` : "";
    super(
      `${participant} is not available. Check that it is among the participants of createCoordinator on its node, and that the node can be reached.${why}`,
      options,
    );
  }
}

/** A participant has lost a prepared transaction that was committed. `commit` rejects with this error, and is not retried. */
export class LostError extends Error {
  readonly code = "COMMIT_LOST";
  override readonly name = "LostError";

  constructor(transaction: string, participant: string) {
    super(
      `${participant} has lost its part of the committed transaction ${transaction}, through a failover to a replica that lagged or a manual rollback. Repair its data.`,
    );
  }
}
