import type { Codec, NodeId } from "@coterie/ports";
import { channelId } from "../wire/channel-id.ts";

const ids = new Map<string, number>();
/** The maximum number of cached ids. The cache needs a limit, because every exported object adds method names. */
const idsMax = 4_096;

/** The id of a method on the wire: the hash of its name. */
export function methodId(name: string): number {
  let id = ids.get(name);
  if (id === undefined) {
    id = channelId(name);
    if (ids.size >= idsMax) ids.clear();
    ids.set(name, id);
  }
  return id;
}

/** The name and codecs of a method. Caller and server must use the same definition. */
export interface Method<Request, Response> {
  /** Unique among the methods that one node serves, for instance `kv.Store/Get`. */
  readonly name: string;
  readonly request: Codec<Request>;
  readonly response: Codec<Response>;
}

/** A method that frees something at the server. Its calls are still sent when their caller is closed. */
export interface CleanupMethod extends Method<undefined, undefined> {
  readonly isCleanup: true;
}

/** The call that a handler processes. */
export interface IncomingCall {
  readonly from: NodeId;
  /** Aborted when the caller has cancelled or restarted, when the deadline has passed, and when this server is closed. */
  readonly signal: AbortSignal;
  /** The caller's deadline on this node's monotonic clock; Infinity if there is none. */
  readonly deadline: number;
  /** The caller's W3C trace context, if there is one. */
  readonly trace: string | undefined;
}

/**
 * Returns the response to a call. If the handler throws, the caller gets a `RemoteError` with the error's `code`. A response
 * that is not a promise is sent in the same turn of the event loop.
 */
export type Handler<Request, Response> = (
  request: Request,
  call: IncomingCall,
) => Response | Promise<Response>;

export interface ServeOptions {
  /**
   * Executes a repeated call only once: the response is stored and sent again. Calls with `retryMs` are then executed exactly
   * once, as long as this rpc is open, and the call still runs or its response is still stored (`answersMax`). A response of
   * more than 4 KiB is not copied, so do not modify it afterwards.
   */
  readonly once?: boolean;
  /**
   * Passes the `mayCommit` of a handler's error on to the caller's `RemoteError`. Set it only if that describes the whole call:
   * if a handler's second step fails with `mayCommit: false`, its first step has still taken effect. Default: false.
   */
  readonly reportsMayCommit?: boolean;
}
