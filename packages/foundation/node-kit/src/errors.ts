import { shareClass } from "@coterie/options";
import { isError } from "./values/value-kind.ts";

/** What is known about a failed call in addition to its `cause`. */
export interface FailureOptions extends ErrorOptions {
  /** Whether the operation may still take effect, or may have taken effect. Default: false. */
  readonly mayCommit?: boolean;
}

/** The base class of failures. Packages extend the classes below, so `TimeoutError` also matches every package's timeouts. */
abstract class Failure extends Error {
  /** Stable across versions. */
  abstract readonly code: string;
  /** Whether the operation may still take effect, or may have taken effect. If so, retry it only if it is idempotent. */
  readonly mayCommit: boolean;

  constructor(message: string, { mayCommit = false, ...options }: FailureOptions = {}) {
    super(message, options);
    this.mayCommit = mayCommit;
  }
}

/**
 * The operation did not complete in time. The timeout errors of the replicated logs extend this class.
 * - May have happened: check `mayCommit`
 * - What to do: If `mayCommit` is false, retry. If it is true, retry only if the operation is idempotent. If the call
 *   was only waiting for a result, such as that of a workflow, the timeout does not cancel the underlying work.
 */
export class TimeoutError extends Failure {
  readonly code: string = "COTERIE_TIMEOUT";
  override readonly name = "TimeoutError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(TimeoutError, "node-kit.TimeoutError");
}

/**
 * The node or service was closed, left the cluster or failed before the call completed. In case of a failure, `cause` contains the reason.
 * - May have happened: check `mayCommit`
 * - What to do: Reopen the service, or use another node. If `mayCommit` is true, retry only if the operation is idempotent.
 */
export class StoppedError extends Failure {
  readonly code: string = "COTERIE_STOPPED";
  override readonly name = "StoppedError";

  constructor(message: string = "The node has stopped.", options?: FailureOptions) {
    super(message, options);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(StoppedError, "node-kit.StoppedError");
}

/**
 * Too many operations are in progress on this node.
 * - May have happened: no
 * - What to do: Wait for pending operations to complete, then retry. Limit the number of calls that you make concurrently.
 */
export class BusyError extends Failure {
  readonly code: string = "COTERIE_BUSY";
  override readonly name = "BusyError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(BusyError, "node-kit.BusyError");
}

/**
 * A safety check failed on this node, which has stopped. The cause is a bug, or a disk that lost data after a successful fsync.
 * - May have happened: not applicable
 * - What to do: Replace the node, keep its data folder for analysis, and report the bug.
 */
export class InvariantError extends Failure {
  readonly code: string = "COTERIE_INVARIANT";
  override readonly name = "InvariantError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(InvariantError, "node-kit.InvariantError");
}

/** Asserts an invariant, also in production. If a core throws this error, the node stops instead of guessing. */
export function invariant(holds: boolean, what: string): asserts holds {
  if (!holds)
    throw new InvariantError(
      `Invariant broken: ${what}. This node has stopped; keep its folder and replace the node.`,
    );
}

/**
 * Returns the message (or the stack) of any thrown value. Never throws, although reading the message may fail because of a
 * getter, a `toString`, or an object without a prototype.
 */
export function errorText(thrown: unknown, part: "message" | "stack" = "message"): string {
  try {
    return String(isError(thrown) ? (thrown[part] ?? thrown.message) : thrown);
  } catch {
    return "an error that cannot be shown as text";
  }
}

/**
 * A newer release has written data that this release cannot read. The node has not changed that data.
 * - May have happened: not applicable
 * - What to do: Start the node with the newer release. To go back to this release, restore a backup from before the upgrade.
 */
export class NewerDataError extends Error {
  readonly code = "HOST_NEWER_DATA";
  override readonly name = "NewerDataError";
  constructor(what: string, release?: string) {
    const needed = release === undefined ? "the release that wrote the data" : `Coterie release ${release}`;
    super(
      `${what}. Start this node with ${needed} or a later one, or restore a backup from before the upgrade.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(NewerDataError, "host.NewerDataError");
}
