import { randomBytes, timingSafeEqual } from "node:crypto";
import { hidesAddress, isCrossOrigin, type RequestHead } from "@coterie/node-kit/web-server";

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
  readonly head: RequestHead;
  /** Returns the body as text. Throws if it is too long. */
  readonly body: () => Promise<string>;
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

/** Pages on other ports and subdomains can set the cookie, so the token alone does not show where a form comes from. */
export function isFromOwnPage({ head, header }: ConsoleRequest): boolean {
  // A page of another origin cannot add the script's header to a request.
  return !isCrossOrigin(head) || (hidesAddress(head) && header("x-console-script") !== undefined);
}

/** Whether a form repeats the token of the cookie. */
export function hasToken(request: ConsoleRequest, repeated: string | null): boolean {
  const { token, isNew } = formToken(request);
  const [a, b] = [Buffer.from(token), Buffer.from(repeated ?? "")];
  return !isNew && a.length === b.length && timingSafeEqual(a, b);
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
