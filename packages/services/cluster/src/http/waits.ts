// The requests that wait for news. A node or a client that closes treats each kind differently.
import type { HttpHead } from "./exchange.ts";

/** Whether a request for a job or a run may be sent again, if it has an idempotency key. */
export function isRepeatable({ method, target }: Pick<HttpHead, "method" | "target">): boolean {
  const [path = "", search] = target.split(/\?(.*)/s);
  // Unlike a number, the caller's id may belong to another job by then.
  if (method === "DELETE") return /^\/jobs\/[^/]+\/\d+$/.test(path);
  // A second replacement would add a job if the first one is running.
  return /^\/(jobs|workflows)\//.test(path) && new URLSearchParams(search).get("replace") !== "true";
}

export type WaitKind = "result" | "stream" | "lock";

/** A wait for a result or a stream can begin again on another node. */
export function waitOf({ method, target }: Pick<HttpHead, "method" | "target">): WaitKind | undefined {
  const [path = "", search] = target.split(/\?(.*)/s);
  // With `holding`, the request only renews a lock.
  if (method === "PUT" && path.startsWith("/locks/"))
    return new URLSearchParams(search).has("holding") ? undefined : "lock";
  if (!isRepeatable({ method, target })) return undefined;
  if (method === "GET" && path.endsWith("/stream")) return "stream";
  return Number(new URLSearchParams(search).get("waitMs")) > 0 ? "result" : undefined;
}
