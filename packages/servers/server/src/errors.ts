import { shareClass } from "@coterie/options";

/**
 * The settings of a command are invalid or contradict each other.
 * - May have happened: no
 * - What to do: Correct the flag or variable that the message names.
 */
export class SettingsError extends Error {
  readonly code = "SETTINGS";
  override readonly name = "SettingsError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(SettingsError, "server.SettingsError");
}

/**
 * No node could be reached, or none found a leader in time.
 * - May have happened: yes
 * - What to do: Check `COTERIE_URL`, and that a majority of the voters is up.
 */
export class ClusterUnreachableError extends Error {
  readonly code = "CLUSTER_UNREACHABLE";
  override readonly name = "ClusterUnreachableError";
  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ClusterUnreachableError,
    "server.ClusterUnreachableError",
  );
}

/**
 * A node rejected a request, and a retry would fail in the same way.
 * - May have happened: yes
 * - What to do: Follow the message, which says if the request may have taken effect.
 */
export class RequestRefusedError extends Error {
  readonly code = "REQUEST_REFUSED";
  override readonly name = "RequestRefusedError";
  readonly status: number;
  /** The `code` in the node's response. */
  readonly reason: string;

  constructor(status: number, reason: string, message: string) {
    super(message);
    this.status = status;
    this.reason = reason;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    RequestRefusedError,
    "server.RequestRefusedError",
  );
}
