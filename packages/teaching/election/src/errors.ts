import { TimeoutError } from "@coterie/node-kit";
import { shareClass } from "@coterie/options";

// The errors of this package. Common errors, such as `OptionError` and `StoppedError`, are in @coterie/host.

/**
 * No leader was elected in time.
 * - May have happened: not applicable
 * - What to do: Check that the nodes can reach each other, then wait for a leader again.
 */
export class NoLeaderError extends TimeoutError {
  override readonly code = "ELECTION_NO_LEADER";

  constructor(timeoutMs: number) {
    super(`No leader was elected within ${timeoutMs} ms. Check that the nodes can reach each other.`);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    NoLeaderError,
    "election.NoLeaderError",
  );
}
