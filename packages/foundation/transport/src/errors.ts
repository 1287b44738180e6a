import { errorText } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";

/** The base class of all errors in this package. `code` is stable across versions. */
export abstract class TransportError extends Error {
  abstract readonly code: string;

  constructor(message: string, options?: ErrorOptions) {
    super(message, options);
    this.name = new.target.name;
  }
}

/**
 * A node id is empty, is too long or contains invalid characters.
 * - May have happened: no
 * - What to do: Use a node id that consists of 1 to 64 letters, digits, dots, hyphens or underscores.
 */
export class InvalidNodeIdError extends TransportError {
  readonly code = "ERR_INVALID_NODE_ID";
  constructor(id: string) {
    super(`"${id}" is not a valid node id: use 1 to 64 characters of A-Z a-z 0-9 . _ -`);
  }
}

/**
 * The address is malformed, or this machine cannot listen on it.
 * - May have happened: no
 * - What to do: Use an address such as `tcp://127.0.0.1:7101`. To listen, use an IP address that belongs to this machine.
 */
export class InvalidAddressError extends TransportError {
  readonly code = "ERR_INVALID_ADDRESS";
  constructor(address: string, why: string, options?: ErrorOptions) {
    super(
      `cannot use the address "${address}": ${why}. Use an address such as tcp://127.0.0.1:7101`,
      options,
    );
  }
}

/**
 * Another socket is already listening on the address.
 * - May have happened: no
 * - What to do: Stop the process that is listening on the address, or choose another port.
 */
export class AddressInUseError extends TransportError {
  readonly code = "ERR_ADDRESS_IN_USE";
  constructor(address: string, options?: ErrorOptions) {
    super(`${address} is in use: stop the process that listens there, or choose another address`, options);
  }
}

/**
 * This version of Node.js is too old.
 * - May have happened: no
 * - What to do: Install the Node.js version named in the message, or a later one.
 */
export class UnsupportedNodeError extends TransportError {
  readonly code = "ERR_UNSUPPORTED_NODE";
  constructor(version: string, majorLeast: number) {
    super(`this is Node.js ${version}, and ${majorLeast} or later is required: install it and start again`);
  }
}

/**
 * A transport option is invalid.
 * - May have happened: no
 * - What to do: Correct the value named in the message.
 */
export class InvalidOptionError extends TransportError {
  readonly code = "ERR_INVALID_OPTION";
}

/**
 * The listen address is reachable from other machines, but `security` is not set, so any process could impersonate a node.
 * - May have happened: no
 * - What to do: Set the `security` option, or the `secret` option if you use `openCluster`. On a trusted network, you
 *   can set `insecure: true`
 *   instead.
 */
export class InsecureAddressError extends TransportError {
  readonly code = "ERR_INSECURE_ADDRESS";
  constructor(
    address: string,
    advice = "set security, or insecure: true if the network is safe (for createHost, within its option transport)",
  ) {
    super(`${address} can be reached from other machines: ${advice}`);
  }
}

/**
 * The peer's public key is not in `security.peers`.
 * - May have happened: no
 * - What to do: Add the peer's public key to `security.peers` before you connect.
 */
export class UnknownKeyError extends TransportError {
  readonly code = "ERR_UNKNOWN_KEY";
  constructor(peer: NodeId) {
    super(`the public key of "${peer}" is unknown: add it to security.peers first`);
  }
}

/**
 * A channel with this name, or with a name that has the same hash, is already open. This usually means that a service was
 * opened twice on one host.
 * - May have happened: no
 * - What to do: Reuse or close the channel or service that is already open, or choose a different name.
 */
export class ChannelInUseError extends TransportError {
  readonly code = "ERR_CHANNEL_IN_USE";
  constructor(name: string, holder: string) {
    super(
      name === holder
        ? `the channel "${name}" is already open: close it first, or choose another name`
        : `the channels "${name}" and "${holder}" have the same hash on the wire: rename one of them`,
    );
  }
}

/**
 * No node responded at the address in time.
 * - May have happened: not applicable
 * - What to do: Check the address. Make sure that the remote node is running and reachable, and that its security
 *   settings match this node's.
 */
export class NobodyAnsweredError extends TransportError {
  readonly code = "ERR_NOBODY_ANSWERED";
  constructor(address: string, timeoutMs: number) {
    super(
      `no node responded at ${address} within ${timeoutMs} ms: check the address, and that the node is running`,
    );
  }
}

/**
 * This node rejected the peer at the address, for example because the peer belongs to another cluster.
 * - May have happened: not applicable
 * - What to do: Check the peer's address and cluster name. The message explains why the peer was rejected.
 */
export class PeerRefusedError extends TransportError {
  readonly code = "ERR_PEER_REFUSED";
  constructor(peer: NodeId, address: string, reason: string) {
    super(`"${peer}" at ${address} is refused: ${reason}`);
  }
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
}

/**
 * The transport was closed before or during the call. A call that was already sent may still run on the peer.
 * - May have happened: yes
 * - What to do: Wait for pending calls before you close the transport. Repeat a call only if it is idempotent.
 */
export class TransportClosedError extends TransportError {
  readonly code = "ERR_TRANSPORT_CLOSED";
  constructor(id: NodeId) {
    super(`the transport of "${id}" is closed`);
  }
}

/**
 * No response arrived in time. The peer may or may not have executed the call.
 * - May have happened: yes
 * - What to do: Check that the peer is running. Retry only if the call is idempotent.
 */
export class CallTimeoutError extends TransportError {
  readonly code = "ERR_CALL_TIMEOUT";
  constructor(to: NodeId, method: string, timeoutMs: number) {
    super(
      `"${to}" did not answer ${method} within ${Math.round(timeoutMs)} ms, and may or may not have executed it`,
    );
  }
}

/**
 * The call was not sent, because the peer is unknown or its outbox is full.
 * - May have happened: no
 * - What to do: Connect to the peer first, or wait for its outbox to drain.
 */
export class UnreachableError extends TransportError {
  readonly code = "ERR_UNREACHABLE";
  constructor(to: NodeId, method: string) {
    super(`cannot send ${method} to "${to}": connect it first, or wait until its outbox has room`);
  }
}

/**
 * Too many calls from this node are waiting for responses.
 * - May have happened: no
 * - What to do: Wait for pending calls to complete, or raise `callsMax`.
 */
export class TooManyCallsError extends TransportError {
  readonly code = "ERR_TOO_MANY_CALLS";
  constructor(limit: number) {
    super(`${limit} calls are waiting for answers: wait for some of them, or raise callsMax`);
  }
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
}

/**
 * The call failed on the peer. `remoteCode` is the `code` of the error that the handler threw, or one of the transport's own
 * codes.
 * - May have happened: yes
 * - What to do: Look up the error code in `remoteCode`. A handler that threw an error may have done part of its work.
 */
export class RemoteError extends TransportError {
  readonly code = "ERR_REMOTE";
  readonly from: NodeId;
  readonly method: string;
  readonly remoteCode: RemoteCode | (string & {});
  readonly remoteMessage: string;
  constructor(from: NodeId, method: string, remoteCode: string, message: string) {
    super(`${method} failed on "${from}": ${message} (${remoteCode})`);
    this.remoteMessage = message;
    this.from = from;
    this.method = method;
    this.remoteCode = remoteCode;
  }
}

/**
 * So many nodes failed that the call can no longer get the required number of responses. Some nodes may have executed it.
 * - May have happened: yes
 * - What to do: Check `failures` for each node's error. Retry only if the call is idempotent.
 */
export class GroupCallError extends TransportError {
  readonly code = "ERR_GROUP_CALL";
  readonly failures: readonly { readonly from: NodeId; readonly error: unknown }[];
  constructor(method: string, need: number, answers: number, failures: GroupCallError["failures"]) {
    const who = failures.map(({ from, error }) => `"${from}": ${errorText(error)}`).join("; ");
    super(
      `${method} got ${answers} answers and can no longer get ${need}: ${who || "the group is too small"}`,
    );
    this.failures = failures;
  }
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
    super(`"${from}" stopped sending at byte ${offset} of "${name}": fetch it again from that offset`);
    this.offset = offset;
  }
}

/**
 * Too many pipeline tasks are waiting for a worker.
 * - May have happened: no
 * - What to do: Wait for queued tasks to complete, add workers, or raise `queueMax`.
 */
export class QueueFullError extends TransportError {
  readonly code = "ERR_QUEUE_FULL";
  constructor(limit: number) {
    super(`${limit} tasks are waiting for a worker: wait for some of them, add workers, or raise queueMax`);
  }
}

/**
 * A pipeline task failed. `remoteCode` is the code of the handler's error, or one of the transport's own codes.
 * - May have happened: yes
 * - What to do: Look up the error code in `remoteCode`. Push the task again only if it is idempotent.
 */
export class TaskFailedError extends TransportError {
  readonly code = "ERR_TASK_FAILED";
  readonly remoteCode: RemoteCode | (string & {});
  constructor(remoteCode: string, message: string) {
    super(`the task failed: ${message} (${remoteCode})`);
    this.remoteCode = remoteCode;
  }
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
   * The peer is already serving its maximum number of calls or streams.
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
