import { randomBytes, timingSafeEqual } from "node:crypto";

/** What a user may do: see everything, or also act. `actions` names actions that a reader may use. Undefined: nothing. */
export type Access =
  | "read"
  | "write"
  | { readonly user: string; readonly may: "read" | "write"; readonly actions?: readonly string[] }
  | undefined;

/** A request as the console sees it, whichever server it comes from. */
export interface ConsoleRequest {
  readonly method: string;
  readonly query: URLSearchParams;
  /** Returns a header; undefined if the request does not have it. */
  readonly header: (name: string) => string | undefined;
  /** The address of the other end of the connection; undefined if the server does not tell it. */
  readonly remoteAddress: string | undefined;
  /** Returns the body as text. Throws if it is too long. */
  readonly body: () => Promise<string>;
}

const loopback = /^(?:127\.\d+\.\d+\.\d+|::1|::ffff:127\.\d+\.\d+\.\d+)$/;
const localHost = /^(?:localhost|127\.\d+\.\d+\.\d+|\[::1\])(?::\d+)?$/i;
const proxyHeaders = ["forwarded", "x-forwarded-for", "x-real-ip", "via"];

/**
 * The access without `authorize`: everything for requests from this machine, and nothing for others. A request that came through
 * a proxy may be from anywhere. The host name is checked because a page of another site could otherwise use a name that points
 * to this machine.
 */
export function localAccess({ remoteAddress, header }: ConsoleRequest): Access {
  const isLocal = remoteAddress !== undefined && loopback.test(remoteAddress);
  const isDirect = proxyHeaders.every((name) => header(name) === undefined);
  const [host = "", origin] = [header("host"), header("origin")];
  const isSameOrigin = origin === undefined || origin === `http://${host}` || origin === `https://${host}`;
  return isLocal && isDirect && isSameOrigin && localHost.test(host) ? "write" : undefined;
}

const cookieName = "coterie-console";

/**
 * The text that a form must repeat, which a page of another site cannot know. It is in a cookie, so it also works if several
 * processes serve the console.
 */
export function formToken({ header }: ConsoleRequest): { readonly token: string; readonly isNew: boolean } {
  const found = new RegExp(`(?:^|;\\s*)${cookieName}=([\\w-]{32})(?:;|$)`).exec(header("cookie") ?? "")?.[1];
  return { token: found ?? randomBytes(24).toString("base64url"), isNew: found === undefined };
}

export const cookieOf = (token: string): string => `${cookieName}=${token}; HttpOnly; SameSite=Lax`;

/** Whether a form was sent by a page of this console. */
export function isOwnForm(request: ConsoleRequest, repeated: string | null): boolean {
  const { token, isNew } = formToken(request);
  const [a, b] = [Buffer.from(token), Buffer.from(repeated ?? "")];
  // Pages on other ports and subdomains can set the cookie, but the browser says where a form comes from.
  const isSameOrigin = ["same-origin", "none"].includes(request.header("sec-fetch-site") ?? "none");
  return isSameOrigin && !isNew && a.length === b.length && timingSafeEqual(a, b);
}

/** What a user who has access may do. */
export interface Rights {
  readonly user: string;
  readonly may: "read" | "write";
  /** The labels of actions that a reader may use. */
  readonly actions: readonly string[];
}

/** Anything but a valid `Access` denies access, because `user && "write"` may also be null, false or empty. */
export function rightsOf(access: Access): Rights | undefined {
  const given: Partial<Rights> = (typeof access === "string" ? { may: access } : access) || {};
  const { user = "", may, actions } = given;
  if (may !== "read" && may !== "write") return undefined;
  return { user: String(user), may, actions: Array.isArray(actions) ? actions : [] };
}

export const mayUse = ({ may, actions }: Rights, label: string): boolean =>
  may === "write" || actions.includes(label);
