// The messages between a client and the gateway. Each is one WebSocket text message, in the format of `core/values/json.ts`.

/** The version of these messages. A page names it in `PROTOCOL`, and a gateway in its first message. */
export const VERSION = 2;
export const PROTOCOL = "coterie.objects.2";
/** Offered next to `PROTOCOL`, by a page that can prove its origin. It is the same in all versions, so that a refusal reaches any page. */
export const CHECKED_PROTOCOL = "coterie.objects.1.check";

/** The values of `GatewayError.code`: why a browser's call failed, or why its object was closed. */
export type ProblemCode =
  /**
   * The method rejected the call by throwing `RefusedError`.
   * - May have happened: check `mayCommit`
   * - What to do: Show the error message to the user.
   */
  | "refused"
  /**
   * The schema rejected the argument, a value cannot be stored or sent, or a client option is invalid.
   * - May have happened: check `mayCommit`
   * - What to do: Correct the value named in the message.
   */
  | "invalid"
  /**
   * The client is not allowed to open this object or to call this method.
   * - May have happened: check `mayCommit`
   * - What to do: Check the client's token, the return value of `authorize`, and the methods that the gateway exposes.
   */
  | "forbidden"
  /**
   * The call or the connection exceeds a limit of the gateway or the object.
   * - May have happened: check `mayCommit`
   * - What to do: Send less data, close objects that you no longer need, or raise the gateway's limit.
   */
  | "limit"
  /**
   * Too many calls are pending, either in this client or for the object.
   * - May have happened: check `mayCommit`
   * - What to do: Wait for pending calls to complete, then retry.
   */
  | "busy"
  /**
   * The method threw an error other than `RefusedError`, or the outcome of the call is unknown.
   * - May have happened: check `mayCommit`
   * - What to do: Look for the original error in the gateway's `onError`. If `mayCommit` is true, read the object to
   *   find out whether the call took effect before you retry.
   */
  | "internal"
  /**
   * The cluster is unavailable, or `authorize` or the token function is failing, or the gateway needs an upgrade. The client retries automatically.
   * - May have happened: check `mayCommit`
   * - What to do: If the problem persists, check the server's log and the token function.
   */
  | "unavailable"
  /**
   * The call did not complete within `timeoutMs`.
   * - May have happened: check `mayCommit`
   * - What to do: If `mayCommit` is true, read the object to find out whether the call took effect before you retry.
   */
  | "timeout"
  /**
   * The application closed the object or the client before the call completed.
   * - May have happened: check `mayCommit`
   * - What to do: Open the object again. If `mayCommit` is true, read the object's state before you retry the call.
   */
  | "closed"
  /**
   * The gateway rejected the client's origin.
   * - May have happened: not applicable
   * - What to do: Add the client's origin to the gateway's `origins` option.
   */
  | "origin"
  /**
   * The browser does not allow a connection to the address, for example `ws:` from an HTTPS page.
   * - May have happened: not applicable
   * - What to do: Use a `wss:` address that the web page's content security policy allows.
   */
  | "blocked"
  /**
   * The address responds to HTTP requests, but does not accept WebSocket connections.
   * - May have happened: not applicable
   * - What to do: Check the path in the URL, and configure your proxy to forward WebSocket upgrades.
   */
  | "no-upgrade";

export interface Problem {
  readonly code: ProblemCode;
  readonly message: string;
  readonly mayCommit?: boolean;
}

export interface Invocation {
  readonly method: string;
  readonly argument?: unknown;
}

/** A `channel` is one attempt to open an object. A client never reuses its number, so late messages cannot be mistaken. */
export interface Open {
  readonly kind: "open";
  readonly channel: number;
  readonly type: string;
  readonly name: string;
  readonly token: string;
  /** 128 random bits that only the client knows. They are part of the id of each call. */
  readonly session: string;
  /** The last broadcast that the client has. */
  readonly after?: number | undefined;
  /** The `historyId` of the store from which the client has its data. */
  readonly history?: string | undefined;
  readonly load?: Invocation | undefined;
}

export interface Call extends Invocation {
  readonly kind: "call";
  readonly channel: number;
  readonly id: number;
  /** If the call is sent again: the time since it was first sent. */
  readonly ageMs?: number | undefined;
}

export type ToGateway =
  Open | Call | { readonly kind: "close"; readonly channel: number } | { readonly kind: "ping" };

export interface Limits {
  readonly callsMax: number;
  readonly messageBytesMax: number;
}

/** The point after which a channel's broadcasts begin. */
interface Start {
  readonly sequence: number;
  readonly history?: string | undefined;
}

export type ChannelEvent =
  | ({ readonly kind: "loaded"; readonly value: unknown } & Start)
  | ({ readonly kind: "opened"; readonly user: string } & Start)
  | { readonly kind: "message"; readonly sequence: number; readonly message: unknown }
  /** The broadcasts up to this one were for other clients. Clients take the position from any event that has one. */
  | { readonly kind: "skipped"; readonly sequence: number }
  | { readonly kind: "gap" }
  | { readonly kind: "presence"; readonly users: readonly string[]; readonly count: number }
  | { readonly kind: "result"; readonly id: number; readonly value: unknown }
  | { readonly kind: "error"; readonly id: number; readonly problem: Problem }
  /** With the code `unavailable`, the client opens the object again. */
  | { readonly kind: "closed"; readonly problem: Problem };

export type ToClient =
  | (ChannelEvent & { readonly channel: number })
  | ({ readonly kind: "limits"; readonly version: number } & Limits)
  | { readonly kind: "pong" };
