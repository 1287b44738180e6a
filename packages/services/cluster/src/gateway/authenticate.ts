import type { IncomingMessage } from "node:http";
import { hasFixedHost, isFromPage, isLocalRequest } from "@coterie/node-kit/web-server";
import { Access } from "@coterie/service-kit/gateway";
import { AccessDeniedError } from "@coterie/service-kit/remote";

/** A program on this machine. */
export const localAccess: Access = new Access("local", "all");

/** Throws `AccessDeniedError`. */
export async function authenticate(request: IncomingMessage): Promise<Access> {
  if (isLocalRequest(request) && hasFixedHost(request) && !isFromPage(request)) return localAccess;
  throw new AccessDeniedError("Without a token, a gateway only serves programs on its own machine.");
}
