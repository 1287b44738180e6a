import type { IncomingMessage } from "node:http";
import type { OptionTable } from "@coterie/options";

/** A client's request to open an object, as passed to `authorize`. */
export interface Visit {
  readonly type: string;
  readonly name: string;
  /** The client's `token`; empty without one. */
  readonly token: string;
  /** The request that opened the connection, with its cookies and address. */
  readonly request: IncomingMessage;
}

/** A client's rights to an object. */
export interface Grant {
  /** Both receive broadcasts and presence. */
  readonly rights: "write" | "read";
  /** The name in `object.caller.user` and in the presence list, up to 256 characters. Default: none. */
  readonly user?: string;
  /** Groups that `broadcastTo` can address, such as a role. At most 10, of up to 100 characters. Default: none. */
  readonly tags?: readonly string[];
  /** The methods of `browser` that the client may call or load. Default: all with `write`, none with `read`. */
  readonly methods?: readonly string[];
  /** A JSON value that methods see as `object.caller.data`. */
  readonly data?: unknown;
  /** How long the grant is valid, for example until the token expires. The client then sends a new token. Default: no limit. */
  readonly expiresInMs?: number;
}

/** `object.caller` in a method that a client has called. */
export interface GatewayCaller {
  readonly user: string;
  readonly rights: Grant["rights"];
  readonly tags?: readonly string[];
  readonly data?: unknown;
}

/** Options of `serveObjects`. */
export interface GatewayOptions {
  /**
   * Returns a client's rights to an object, or `undefined` to deny access. If the function throws or takes more than 15 seconds, the
   * client tries again. `() => "write"` admits everyone.
   */
  readonly authorize: (
    visit: Visit,
  ) => Grant["rights"] | Grant | undefined | Promise<Grant["rights"] | Grant | undefined>;
  /** The other origins that are allowed to connect, such as `https://example.org`, or `"*"` to allow all. Default: none. */
  readonly origins?: readonly string[];
  /**
   * Receives the errors that clients see only as `internal` or `unavailable`. By default, the process prints a warning, at
   * most once a second.
   */
  readonly onError?: (error: unknown, object: { readonly type: string; readonly name: string }) => void;
  /** The maximum number of connections. Once the limit is reached, new clients try the next address in their list. Default: 10,000. */
  readonly connectionsMax?: number;
  /** The maximum number of open objects per connection. Default: 100. */
  readonly objectsMax?: number;
  /** The maximum number of running calls per connection. Additional calls are queued on the client. Default: 32. */
  readonly callsMax?: number;
  /** The maximum size of a message from a client, such as a call and its argument. Default: 65,536. */
  readonly messageBytesMax?: number;
  /**
   * The gateway pauses a client's calls and broadcasts while more than this many bytes are buffered for that client. Default:
   * 1,048,576.
   */
  readonly outboxBytesMax?: number;
  /** The maximum number of users in the presence list sent to a client. Default: 1,000. */
  readonly presenceMax?: number;
  /** How long a crashed gateway's users remain in the presence lists, and its connections stay open. Default: 5,000. */
  readonly presenceTtlMs?: number;
}

export const gatewayTable: OptionTable<GatewayOptions> = {
  authorize: { is: [(value) => typeof value === "function", "be a function"] },
  origins: { default: [] },
  onError: { default: () => {} },
  connectionsMax: { default: 10_000, min: 1, whole: true },
  objectsMax: { default: 100, min: 1, whole: true },
  callsMax: { default: 32, min: 1, whole: true },
  messageBytesMax: { default: 65_536, min: 1_024, whole: true },
  outboxBytesMax: { default: 1_048_576, min: 1, whole: true },
  presenceMax: { default: 1_000, min: 0, whole: true },
  presenceTtlMs: { default: 5_000, min: 100, max: 3_600_000, whole: true },
};
