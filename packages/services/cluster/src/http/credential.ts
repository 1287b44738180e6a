import type { IncomingMessage } from "node:http";
import { hasFixedHost, isFromPage, isLocalRequest } from "@coterie/node-kit/web-server";
import { fromLoopbackPort } from "@coterie/service-kit/internal/node";
import { AccessDeniedError } from "@coterie/service-kit/internal/remote";
import { bearerTokenOf } from "@coterie/service-kit/internal/sockets";
import { hashOf } from "../tokens/tokens.ts";

export const hashIfAny = (token: string | undefined): string | undefined =>
  token === undefined ? undefined : hashOf(token);

/** A request's token; undefined for a local program that has sent none to `serve` on loopback. Throws `AccessDeniedError`. */
export function tokenOf(request: IncomingMessage): string | undefined {
  const token = bearerTokenOf(request);
  if (token !== undefined) return token;
  if (fromLoopbackPort in request && isLocalRequest(request) && hasFixedHost(request) && !isFromPage(request))
    return undefined;
  throw new AccessDeniedError(
    "A client needs a token. Set COTERIE_TOKENS on the nodes. Set COTERIE_TOKEN on the client, or send the header Authorization: Bearer TOKEN.",
  );
}
