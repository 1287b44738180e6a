import type { CreatedToken, TokenInfo } from "@coterie/cluster";
import { askGateway, type GatewayOptions } from "../client/gateway.ts";
import { sayResult } from "../terminal.ts";
import { table } from "./table.ts";

export async function createToken(
  name: string,
  options: GatewayOptions & { readonly scope: readonly string[]; readonly ttl?: number },
): Promise<void> {
  const body = JSON.stringify({ name, scopes: options.scope, ttlMs: options.ttl });
  const created = await askGateway<CreatedToken>(options, {
    method: "POST",
    path: ["tokens"],
    body,
    isOnce: true,
  });
  sayResult(options.json, created, created.token);
}

export async function listTokens(options: GatewayOptions): Promise<void> {
  const { tokens } = await askGateway<{ tokens: TokenInfo[] }>(options, { method: "GET", path: ["tokens"] });
  const time = (ms: number | null, none: string): string => (ms === null ? none : new Date(ms).toISOString());
  const rows = tokens.map(({ name, scopes, createdAt, expiresAt }) => [
    name,
    scopes.join("\n"),
    time(createdAt, "in COTERIE_TOKENS"),
    time(expiresAt, "never"),
  ]);
  sayResult(options.json, tokens, table(["name", "scopes", "created", "expires"], rows));
}

export async function revokeToken(name: string, options: GatewayOptions): Promise<void> {
  await askGateway(options, { method: "DELETE", path: ["tokens", name], isOnce: true });
  sayResult(options.json, { name, revoked: true }, "revoked");
}
