import type { IncomingMessage } from "node:http";
import { hasFixedHost, isFromPage, isLocalRequest } from "@coterie/node-kit/web-server";
import { Access } from "@coterie/service-kit/gateway";
import { AccessDeniedError } from "@coterie/service-kit/remote";
import type { TokenKeeper } from "./token-keeper.ts";
import { hashOf } from "./tokens.ts";

/** The node's own program, and programs that may open its folder. They need no token. */
export const localAccess: Access = new Access("local", "all");

/** Throws `AccessDeniedError`, and `TimeoutError` or `StoppedError` if this node cannot check the token. */
export async function authenticate(
  request: IncomingMessage,
  tokens: Pick<TokenKeeper, "accessOf">,
): Promise<Access> {
  const { authorization } = request.headers;
  if (authorization !== undefined) {
    const token = /^Bearer +([!-~]+)$/i.exec(authorization)?.[1];
    if (token === undefined) throw new AccessDeniedError("Send the token as Authorization: Bearer TOKEN.");
    return tokens.accessOf(hashOf(token));
  }
  if (isLocalRequest(request) && hasFixedHost(request) && !isFromPage(request))
    return tokens.accessOf(undefined);
  throw new AccessDeniedError(
    "A client needs a token, unless it is a program that connects directly from the node's machine. Set COTERIE_TOKENS on the nodes, and COTERIE_TOKEN on the client.",
  );
}
