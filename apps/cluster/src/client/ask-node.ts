import type { NodeStatus } from "../node/replicated-store.ts";

export type Status = NodeStatus & { readonly cluster: string; readonly keys: number };

/** Asks a single node once. Resolves with undefined if the node does not respond in time, or rejects the request. */
export async function askNode<Answer>(
  url: string,
  timeoutMs: number,
  method = "GET",
): Promise<Answer | undefined> {
  try {
    const response = await fetch(url, { method, signal: AbortSignal.timeout(timeoutMs) });
    return response.ok ? ((await response.json()) as Answer) : undefined;
  } catch {
    return undefined;
  }
}

/** The status of a node; undefined when it does not respond in time. */
export function statusOf(node: string, timeoutMs = 1_000): Promise<Status | undefined> {
  return askNode(`${node}/status`, timeoutMs);
}
