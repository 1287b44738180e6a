import type { IncomingMessage } from "node:http";
import { Access } from "@coterie/service-kit/gateway";
import { credentialOf } from "../http/credential.ts";
import type { TokenKeeper } from "./token-keeper.ts";

/** The node's own program, and programs that may open its folder. They need no token. */
export const localAccess: Access = new Access("local", "all");

/** Throws `AccessDeniedError`, and `TimeoutError` or `StoppedError` if this node cannot check the token. */
export async function authenticate(request: IncomingMessage, tokens: TokenKeeper): Promise<Access> {
  return tokens.accessOf(credentialOf(request));
}
