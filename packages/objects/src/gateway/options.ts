import type { IncomingMessage } from "node:http";
import type { OptionTable } from "@coterie/host";

/** A page's request to open an object, as passed to `authorize`. */
export interface Visit {
  readonly type: string;
  readonly name: string;
  /** The page's `token`; empty without one. */
  readonly token: string;
  /** The request that opened the connection, with its cookies and address. */
  readonly request: IncomingMessage;
}

/** A page's rights to an object. */
export interface Grant {
  /** Both receive broadcasts and presence. */
  readonly rights: "write" | "read";
  /** The name in `object.caller.user` and in the presence list, up to 256 characters. Default: none. */
  readonly user?: string;
  /** The methods of `browser` that the page may call or load. Default: all with `write`, none with `read`. */
  readonly methods?: readonly string[];
  /** A JSON value that methods see as `object.caller.data`. */
  readonly data?: unknown;
  /** How long the rights hold, for example until the token expires. The page then brings a new token. Default: no limit. */
  readonly expiresInMs?: number;
}

/** `object.caller` in a method that a page has called. */
export interface PageCaller {
  readonly user: string;
  readonly rights: Grant["rights"];
  readonly data?: unknown;
}

/** Options of `serveObjects`. */
export interface GatewayOptions {
  /**
   * Returns a page's rights to an object, or `undefined` to reject the page. If it throws or takes more than 15 seconds, the
   * page tries again. Default: every page may write.
   */
  readonly authorize?: (
    visit: Visit,
  ) => Grant["rights"] | Grant | undefined | Promise<Grant["rights"] | Grant | undefined>;
  /** Origins of other sites whose pages may connect, such as `https://example.org`, or `"*"` for all. Default: none. */
  readonly origins?: readonly string[];
  /** Gets the errors that pages only see as `internal` or `unavailable`. Default: a warning, at most one a second. */
  readonly onError?: (error: unknown, object: { readonly type: string; readonly name: string }) => void;
  /** Maximum number of connections. Further pages try their next address. Default: 10,000. */
  readonly connectionsMax?: number;
  /** Maximum number of objects that one connection may have open. Default: 100. */
  readonly objectsMax?: number;
  /** Maximum number of running calls of one connection. Further calls wait in the page. Default: 32. */
  readonly callsMax?: number;
  /** Maximum size of a message from a page, such as a call with its argument. Default: 65,536. */
  readonly messageBytesMax?: number;
  /** While more bytes than this wait for a page, the gateway reads neither its calls nor its broadcasts. Default: 1,048,576. */
  readonly outboxBytesMax?: number;
  /** Maximum number of users in the presence list that a page gets. Default: 1,000. */
  readonly presenceMax?: number;
  /** How long the users of a gateway that has crashed stay in the presence lists. Default: 5,000. */
  readonly presenceTtlMs?: number;
}

export const gatewayTable: OptionTable<GatewayOptions> = {
  authorize: { default: () => "write" },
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
