import { TimeoutError } from "@coterie/node-kit";
import { shareClass } from "@coterie/options";

// The errors of this package. Common errors, such as `OptionError` and `StoppedError`, are in @coterie/host.

/**
 * The lock was not acquired in time, and the request was withdrawn.
 * - May have happened: no
 * - What to do: Retry, or raise `timeoutMs`. Check that all nodes that must grant the lock are reachable.
 */
export class NotEnteredError extends TimeoutError {
  override readonly code = "MUTEX_NOT_ENTERED";

  constructor(timeoutMs: number) {
    super(
      `The lock was not acquired within ${timeoutMs} ms: another node holds it, or a node that must agree is unreachable.`,
    );
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    NotEnteredError,
    "mutex.NotEnteredError",
  );
}

/**
 * The other nodes considered the lock's token lost and created a new one, so this node may no longer be the only holder
 * of the lock. This error
 * is the abort reason of `held.signal`.
 * - May have happened: yes
 * - What to do: Immediately stop the work that the lock protects, then acquire the lock again.
 */
export class ExpelledError extends Error {
  readonly code = "MUTEX_EXPELLED";
  override readonly name = "ExpelledError";

  constructor() {
    super(
      "This node was silent for so long that the others have created a new token. It may no longer be the only holder: stop, and acquire the lock again.",
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(ExpelledError, "mutex.ExpelledError");
}
