import { shareClass } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

/** The base class of the errors of @coterie/transport. `code` is stable across versions. */
export abstract class TransportError extends Error {
  abstract readonly code: string;

  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = new.target.name;
  }

  static readonly shared?: unknown = /* @__PURE__ */ shareClass(TransportError, "node-kit.TransportError");
}

/**
 * A transport option is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class InvalidOptionError extends TransportError {
  readonly code = "ERR_INVALID_OPTION";
  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidOptionError,
    "node-kit.InvalidOptionError",
  );
}

/**
 * The codec cannot encode the message.
 * - May have happened: no
 * - What to do: Send a value that JSON can represent, or use another codec.
 */
export class UnencodableMessageError extends TransportError {
  readonly code = "ERR_UNENCODABLE_MESSAGE";
  constructor(what: string, options?: ErrorOptions) {
    super(
      `the message cannot be encoded: ${what}. Nothing was sent; use a value that JSON can represent`,
      options,
    );
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnencodableMessageError,
    "node-kit.UnencodableMessageError",
  );
}

/**
 * The transport was closed before or during the call. A call that was already sent may still run on the peer.
 * - May have happened: check `mayCommit`
 * - What to do: Wait for pending calls before you close the transport. Repeat a call only if it is idempotent.
 */
export class TransportClosedError extends TransportError {
  readonly code = "ERR_TRANSPORT_CLOSED";
  /** Set for calls and tasks: false if it never left this node. */
  declare readonly mayCommit?: boolean;
  constructor(id: NodeId, mayCommit?: boolean) {
    super(`the transport of "${id}" is closed`);
    if (mayCommit !== undefined) this.mayCommit = mayCommit;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TransportClosedError,
    "node-kit.TransportClosedError",
  );
}

/**
 * No response arrived in time, or the peer has reported that none will come. If the call has left this node, the peer may have executed it.
 * - May have happened: check `mayCommit`
 * - What to do: Check that the peer is running. Retry only if `mayCommit` is false or the call is idempotent.
 */
export class CallTimeoutError extends TransportError {
  readonly code = "ERR_CALL_TIMEOUT";
  /** False if the call never left this node. */
  readonly mayCommit: boolean;
  constructor(to: NodeId, method: string, timeoutMs: number, mayCommit: boolean = true) {
    const outcome = mayCommit
      ? ", and may or may not have executed it"
      : ". The call was never sent, and had no effect";
    super(`"${to}" did not answer ${method} within ${Math.round(timeoutMs)} ms${outcome}`);
    this.mayCommit = mayCommit;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    CallTimeoutError,
    "node-kit.CallTimeoutError",
  );
}

/**
 * The call was not sent, because the peer is unknown, its outbox is full, or the request is too large.
 * - May have happened: no
 * - What to do: Connect to the peer first, or wait for its outbox to drain. Send large data as a stream.
 */
export class UnreachableError extends TransportError {
  readonly code = "ERR_UNREACHABLE";
  readonly mayCommit = false;
  constructor(to: NodeId, method: string, excess?: string) {
    const why = excess ? `the request is ${excess}` : "connect it first, or wait until its outbox has room";
    super(`cannot send ${method} to "${to}": ${why}`);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnreachableError,
    "node-kit.UnreachableError",
  );
}

/**
 * Too many calls from this node are waiting for responses.
 * - May have happened: no
 * - What to do: Wait for pending calls to complete, or raise `callsMax`.
 */
export class TooManyCallsError extends TransportError {
  readonly code = "ERR_TOO_MANY_CALLS";
  readonly mayCommit = false;
  constructor(limit: number) {
    super(`${limit} calls are waiting for answers: wait for some of them, or raise callsMax`);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TooManyCallsError,
    "node-kit.TooManyCallsError",
  );
}

/**
 * A handler is already registered for this method, or for a method whose name has the same hash.
 * - May have happened: no
 * - What to do: Dispose of the existing handler, or rename the method.
 */
export class MethodInUseError extends TransportError {
  readonly code = "ERR_METHOD_IN_USE";
  constructor(method: string, holder: string) {
    super(
      method === holder
        ? `the method ${method} is already served: dispose of the first handler, or choose another name`
        : `the methods ${method} and ${holder} have the same hash on the wire: rename one of them`,
    );
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    MethodInUseError,
    "node-kit.MethodInUseError",
  );
}

/**
 * The call failed on the peer. `remoteCode` is the `code` of the error that the handler threw, or one of the transport's own
 * codes.
 * - May have happened: yes
 * - What to do: Look up the error code in `remoteCode`. A handler that threw an error may have done part of its work.
 *   If the method is served with `reportsMayCommit`, check `mayCommit`.
 */
export class RemoteError extends TransportError {
  readonly code = "ERR_REMOTE";
  readonly from: NodeId;
  readonly method: string;
  readonly remoteCode: RemoteCode | (string & {});
  readonly remoteMessage: string;
  /** Only a method that is served with `reportsMayCommit` reports it. */
  declare readonly mayCommit?: boolean;
  constructor(from: NodeId, method: string, remoteCode: string, message: string, mayCommit?: boolean) {
    super(`${method} failed on "${from}": ${message} (${remoteCode})`);
    if (mayCommit !== undefined) this.mayCommit = mayCommit;
    this.remoteMessage = message;
    this.from = from;
    this.method = method;
    this.remoteCode = remoteCode;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(RemoteError, "node-kit.RemoteError");
}

/**
 * A stream with this name is already being offered.
 * - May have happened: no
 * - What to do: Dispose of the existing stream offer, or choose a different name for the stream.
 */
export class StreamInUseError extends TransportError {
  readonly code = "ERR_STREAM_IN_USE";
  constructor(name: string) {
    super(`the stream "${name}" is already offered: dispose of the first offer, or choose another name`);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StreamInUseError,
    "node-kit.StreamInUseError",
  );
}

/**
 * The stream failed on the peer. `remoteCode` is the code of the source's error, or one of the transport's own codes.
 * - May have happened: not applicable
 * - What to do: Look up the error code in `remoteCode`, fix the cause, and fetch the stream again.
 */
export class StreamFailedError extends TransportError {
  readonly code = "ERR_STREAM_FAILED";
  readonly remoteCode: RemoteCode | (string & {});
  readonly remoteMessage: string;
  constructor(from: NodeId, name: string, remoteCode: string, message: string) {
    super(`the stream "${name}" of "${from}" failed: ${message} (${remoteCode})`);
    this.remoteMessage = message;
    this.remoteCode = remoteCode;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StreamFailedError,
    "node-kit.StreamFailedError",
  );
}

/**
 * The peer stopped responding in the middle of a stream. The bytes received so far are valid.
 * - May have happened: not applicable
 * - What to do: Fetch the stream again, starting at `offset`.
 */
export class StreamInterruptedError extends TransportError {
  readonly code = "ERR_STREAM_INTERRUPTED";
  readonly offset: number;
  constructor(from: NodeId, name: string, offset: number) {
    super(
      `"${from}" stopped sending at byte ${offset} of "${name}": fetch it again from that offset. If its source is slow, raise silenceMs on both nodes`,
    );
    this.offset = offset;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    StreamInterruptedError,
    "node-kit.StreamInterruptedError",
  );
}

/** The transport's own values of `remoteCode`. */
export type RemoteCode =
  /**
   * The peer has no handler for the method.
   * - May have happened: no
   * - What to do: Check the method's name, and make sure that the peer has started the service that provides the method.
   */
  | "ERR_UNKNOWN_METHOD"
  /**
   * The peer could not decode the request.
   * - May have happened: no
   * - What to do: Use the same codec for the method on both nodes.
   */
  | "ERR_BAD_REQUEST"
  /**
   * The peer executed the call, but this node could not decode the response.
   * - May have happened: yes
   * - What to do: Use the same codec for the method on both nodes.
   */
  | "ERR_BAD_RESPONSE"
  /**
   * The response to an executed call exceeds `recordBytesMax`, or the memory for waiting responses. Or a pipeline task exceeds
   * `recordBytesMax`, and was not sent.
   * - May have happened: yes
   * - What to do: Send large data as a stream, or raise `recordBytesMax` on both nodes. Make fewer large calls at once.
   */
  | "ERR_TOO_LARGE"
  /**
   * The peer is already serving its maximum number of calls or streams, or too many of its responses wait for this caller.
   * - May have happened: no
   * - What to do: Retry after a delay.
   */
  | "ERR_OVERLOADED"
  /**
   * The handler threw an error that has no code, or its result could not be encoded.
   * - May have happened: yes
   * - What to do: Fix the handler. The message includes the original error.
   */
  | "ERR_INTERNAL"
  /**
   * The peer does not offer a stream with this name.
   * - May have happened: no
   * - What to do: Check the stream's name, and make sure that the peer offers the stream before you fetch it.
   */
  | "ERR_UNKNOWN_STREAM"
  /**
   * A stream was resumed, and its source gave other bytes than before.
   * - May have happened: no
   * - What to do: Discard what was read. Let the source start at its offset, and offer other bytes under another name.
   */
  | "ERR_SOURCE_CHANGED"
  /**
   * The worker that was assigned the pipeline task has disconnected.
   * - May have happened: yes
   * - What to do: Push the task again only if it is idempotent.
   */
  | "ERR_WORKER_LOST"
  /**
   * The pipeline task or its result was lost in transit.
   * - May have happened: yes
   * - What to do: Push the task again only if it is idempotent.
   */
  | "ERR_TASK_LOST";

/**
 * This version of Node.js is too old.
 * - May have happened: no
 * - What to do: Install the Node.js version named in the message, or a later one.
 */
export class UnsupportedNodeError extends TransportError {
  readonly code = "ERR_UNSUPPORTED_NODE";
  constructor(version: string, least: number | string) {
    super(`Coterie does not run on Node.js ${version}: install Node.js ${least} or later.`);
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnsupportedNodeError,
    "node-kit.UnsupportedNodeError",
  );
}
