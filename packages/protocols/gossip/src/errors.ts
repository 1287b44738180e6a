import * as kit from "@coterie/node-kit";
import { shareClass } from "@coterie/options";

// The errors of this package. Each extends the @coterie/host class with the same name, so a check for either class works.

/**
 * An option or argument is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class OptionError extends kit.OptionError {
  override readonly code = "GOSSIP_OPTION";
  override readonly name = "OptionError";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(OptionError, "gossip.OptionError");
}

/**
 * A protocol check failed on this node, which has stopped. This is a bug in the package.
 * - May have happened: not applicable
 * - What to do: Restart the node, and report the bug.
 */
export class InvariantError extends kit.InvariantError {
  override readonly code = "GOSSIP_INVARIANT";

  constructor(what: string) {
    super(`Invariant broken: ${what}. This node has stopped; start it again.`);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvariantError,
    "gossip.InvariantError",
  );
}

/**
 * No other member responded in time, or a write to a map did not reach the disk in time.
 * - May have happened: check `mayCommit`
 * - What to do: If no member responded, check that at least one seed is running. A write that timed out may still become
 *   durable.
 */
export class TimeoutError extends kit.TimeoutError {
  override readonly code = "GOSSIP_TIMEOUT";

  constructor(what: string, timeoutMs: number, options?: kit.FailureOptions) {
    super(`${what} within ${timeoutMs} ms.`, options);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(TimeoutError, "gossip.TimeoutError");
}

/**
 * Events or messages are sent faster than gossip can spread them.
 * - May have happened: no
 * - What to do: Wait a moment and send it again, or combine several messages into one.
 */
export class BusyError extends kit.BusyError {
  override readonly code = "GOSSIP_BUSY";

  constructor() {
    super(
      "Too many messages are waiting to be gossiped, so this one was not sent. Wait a moment and send it again.",
    );
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(BusyError, "gossip.BusyError");
}

/**
 * The node was closed, left the cluster or failed.
 * - May have happened: check `mayCommit`
 * - What to do: Create the node again. In case of a failure, `cause` contains the reason.
 */
export class StoppedError extends kit.StoppedError {
  override readonly code = "GOSSIP_STOPPED";

  constructor(options?: kit.FailureOptions) {
    super("The node has stopped.", options);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(StoppedError, "gossip.StoppedError");
}

/**
 * A message or a map value exceeds the configured size limit.
 * - May have happened: no
 * - What to do: Send less data, or raise the size limit on every node.
 */
export class MessageTooLargeError extends Error {
  readonly code = "GOSSIP_MESSAGE_TOO_LARGE";
  override readonly name = "MessageTooLargeError";

  constructor(bytes: number, bytesMax: number) {
    super(
      `The message has ${bytes} bytes, but the limit is ${bytesMax}. Raise it on every node or send less.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MessageTooLargeError,
    "gossip.MessageTooLargeError",
  );
}

/**
 * A peer sent an invalid message. The transport drops the message and counts it in its metrics.
 * - May have happened: not applicable
 * - What to do: If this keeps happening, check that all nodes use compatible versions and options.
 */
export class MalformedMessageError extends Error {
  readonly code = "GOSSIP_MALFORMED";
  override readonly name = "MalformedMessageError";

  constructor(what: string) {
    super(`Malformed message: ${what}.`);
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MalformedMessageError,
    "gossip.MalformedMessageError",
  );
}

/**
 * This node's codec cannot decode a value that another member wrote.
 * - May have happened: not applicable
 * - What to do: Use the same codec on all nodes, or overwrite or delete the key.
 */
export class UndecodableValueError extends Error {
  readonly code = "GOSSIP_UNDECODABLE_VALUE";
  override readonly name = "UndecodableValueError";

  constructor(key: string, writer: string, options: ErrorOptions) {
    super(
      `The value of "${key}", written by ${writer}, cannot be decoded. Use the same codec on all nodes, or set or delete the key.`,
      options,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UndecodableValueError,
    "gossip.UndecodableValueError",
  );
}

/**
 * The map has reached `entriesMax`, which includes the tombstones of deleted keys.
 * - May have happened: no
 * - What to do: Raise `entriesMax` on every node, or delete keys and wait for their tombstones to expire.
 */
export class MapFullError extends Error {
  readonly code = "GOSSIP_MAP_FULL";
  override readonly name = "MapFullError";

  constructor(entriesMax: number) {
    super(
      `The map has reached its limit of ${entriesMax} entries. Raise entriesMax on every node, or delete keys and wait until their tombstones expire.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(MapFullError, "gossip.MapFullError");
}

/**
 * A map holds a value from 1.x that a peer may have deleted while the two were apart. The map refuses calls, and goes on syncing.
 * - May have happened: no
 * - What to do: Start all nodes. If the map does not resume, restart this node with `whenAwayTooLong: "keep"` if the named peer was away or has started on a copy, or with `"discard"` if this node was away.
 */
export class AwayTooLongError extends Error {
  readonly code = "GOSSIP_AWAY_TOO_LONG";
  override readonly name = "AwayTooLongError";
  readonly mayCommit = false;

  constructor(
    map: string,
    { key, peer, count }: { readonly key: string; readonly peer: string; readonly count: number },
  ) {
    super(
      `Map "${map}" has stopped, because ${peer} may have deleted ${JSON.stringify(key)} under 1.x, and has no tombstones of that time. ${count} ${count === 1 ? "value is" : "values are"} in doubt. The map resumes if another node knows of the deletion, so start all nodes. If ${peer} is gone for good, restart this node. Otherwise, restart it with whenAwayTooLong: "keep" if ${peer} was away or has started on a copy of its folder, or with "discard" if this node was away for long. That also drops its writes that had not spread, so copy its folder first.`,
    );
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(AwayTooLongError, "gossip.AwayTooLongError");
}
