import { errorText } from "@coterie/node-kit";
import { type RemoteCode, TransportError } from "@coterie/node-kit/rpc";
import { shareClass } from "@coterie/options";
import type { NodeId } from "@coterie/ports";

export {
  CallTimeoutError,
  InvalidOptionError,
  MethodInUseError,
  type RemoteCode,
  RemoteError,
  StreamFailedError,
  StreamInterruptedError,
  StreamInUseError,
  TooManyCallsError,
  TransportClosedError,
  TransportError,
  UnencodableMessageError,
  UnreachableError,
  UnsupportedNodeError,
} from "@coterie/node-kit/rpc";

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

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidNodeIdError,
    "transport.InvalidNodeIdError",
  );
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

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InvalidAddressError,
    "transport.InvalidAddressError",
  );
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

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    AddressInUseError,
    "transport.AddressInUseError",
  );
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

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    InsecureAddressError,
    "transport.InsecureAddressError",
  );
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

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    UnknownKeyError,
    "transport.UnknownKeyError",
  );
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
        ? `the channel "${name}" is already open: close it first, or choose another name. Calls, streams, topics, pushers and workers take the name in the option \`channel\`. Options are a separate argument, the second of createRpc: createRpc({ transport, clock }, { channel: "other" })`
        : `the channels "${name}" and "${holder}" have the same hash on the wire: rename one of them`,
    );
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    ChannelInUseError,
    "transport.ChannelInUseError",
  );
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

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    NobodyAnsweredError,
    "transport.NobodyAnsweredError",
  );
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

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    PeerRefusedError,
    "transport.PeerRefusedError",
  );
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

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    GroupCallError,
    "transport.GroupCallError",
  );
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

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    QueueFullError,
    "transport.QueueFullError",
  );
}

/**
 * A pipeline task failed. `remoteCode` is the code of the handler's error, or one of the transport's own codes.
 * - May have happened: yes
 * - What to do: Look up the error code in `remoteCode`. Push the task again only if it is idempotent.
 */
export class TaskFailedError extends TransportError {
  readonly code = "ERR_TASK_FAILED";
  readonly remoteCode: RemoteCode | (string & {});
  /** True if the task or its worker was lost. */
  declare readonly mayCommit?: boolean;
  constructor(remoteCode: string, message: string) {
    super(`the task failed: ${message} (${remoteCode})`);
    this.remoteCode = remoteCode;
  }

  static override readonly shared?: unknown = /* @__PURE__ */ shareClass(
    TaskFailedError,
    "transport.TaskFailedError",
  );
}
