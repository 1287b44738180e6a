import { randomUUID } from "node:crypto";
import { openCluster, type TokenOptions } from "@coterie/cluster";
import { serve } from "../serve.ts";

/** Resolves with the node's URL, and with the texts of the created tokens. */
export async function startNode(declared: string, wanted: TokenOptions[]): Promise<[string, ...string[]]> {
  const node = await openCluster({ id: "a", directory: randomUUID(), gateway: { tokens: declared } });
  const created = await Promise.all(wanted.map((options) => node.tokens.create(options)));
  return [await serve(node), ...created.map(({ token }) => token)];
}

/** Resolves with the URL of the client's own routes. */
export const startClient = async (url: string, token: string): Promise<string> =>
  serve(await openCluster({ url, token }));
