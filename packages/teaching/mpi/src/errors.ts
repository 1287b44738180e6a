import { BusyError, TimeoutError } from "@coterie/node-kit";
import { shareClass } from "@coterie/options";

// The errors of this package. Common errors, such as `OptionError` and `StoppedError`, are in @coterie/host.

/**
 * Processes are waiting for each other, or for a process that has exited. The message lists them.
 * - May have happened: not applicable
 * - What to do: Make sure that every send has a matching receive, and that all processes call collective operations in the
 *   same order.
 */
export class DeadlockError extends Error {
  readonly code = "MPI_DEADLOCK";
  override readonly name = "DeadlockError";

  constructor(why: string) {
    super(`This would wait forever: ${why}.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(DeadlockError, "mpi.DeadlockError");
}

/**
 * The message exceeded the size limit of the receive operation and was discarded. Later messages are not affected.
 * - May have happened: yes
 * - What to do: Raise `bytesMax` for the receive operation, then resend the message.
 */
export class TruncatedError extends Error {
  readonly code = "MPI_TRUNCATED";
  override readonly name = "TruncatedError";

  constructor(length: number, bytesMax: number) {
    super(`A message of ${length} bytes exceeds the receive's limit of ${bytesMax}. Raise bytesMax.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(TruncatedError, "mpi.TruncatedError");
}

/**
 * The buffer of `bsend` has no room for the message.
 * - May have happened: no
 * - What to do: Wait for an earlier send to complete, or raise `bufferBytesMax`.
 */
export class BufferFullError extends BusyError {
  override readonly code = "MPI_BUFFER_FULL";

  constructor(length: number, bytesMax: number) {
    super(
      `A message of ${length} bytes does not fit into the remaining ${bytesMax} bytes of the buffer. Await a send or raise bufferBytesMax.`,
    );
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    BufferFullError,
    "mpi.BufferFullError",
  );
}

/**
 * The call timed out while waiting for an operation, but the operation is still in progress.
 * - May have happened: yes
 * - What to do: Do not start the operation again. You can cancel a receive, but not a send.
 */
export class UnfinishedError extends TimeoutError {
  override readonly code = "MPI_UNFINISHED";

  constructor(timeoutMs: number) {
    super(`The operation was not complete within ${timeoutMs} ms. It continues.`, { mayCommit: true });
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnfinishedError,
    "mpi.UnfinishedError",
  );
}

/**
 * The receive operation was cancelled. No message was lost.
 * - May have happened: no
 * - What to do: Start another receive operation if you still need the message.
 */
export class CancelledError extends Error {
  readonly code = "MPI_CANCELLED";
  override readonly name = "CancelledError";

  constructor() {
    super("The receive was cancelled.");
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(CancelledError, "mpi.CancelledError");
}
