// The requests that wait for news. A node or a client that closes treats each kind differently.
import type { HttpHead } from "./exchange.ts";

/** With an idempotency key, a request to these routes may be sent again. */
export const repeatable: RegExp = /^\/(jobs|workflows)\//;

export type WaitKind = "result" | "stream" | "lock";

/** A wait for a result or a stream can begin again on another node. */
export function waitOf({ method, target }: Pick<HttpHead, "method" | "target">): WaitKind | undefined {
  const [path = "", search] = target.split(/\?(.*)/s);
  // With `holding`, the request only renews a lock.
  if (method === "PUT" && path.startsWith("/locks/"))
    return new URLSearchParams(search).has("holding") ? undefined : "lock";
  if (!repeatable.test(path)) return undefined;
  if (method === "GET" && path.endsWith("/stream")) return "stream";
  const query = new URLSearchParams(search);
  // A second replacement would add a job if the first one is running.
  return Number(query.get("waitMs")) > 0 && query.get("replace") !== "true" ? "result" : undefined;
}
