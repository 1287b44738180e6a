import type { Urgency } from "@coterie/state-machine";

const newWork: ReadonlySet<string> = new Set(["acquire", "write", "remove", "together"]);

/** A release keeps its place, because the request and the writes under the lock may still be waiting. */
export function urgencyOf({ type }: { readonly type: string }): Urgency | undefined {
  if (type === "open" || type === "keep-alive") return "first";
  return newWork.has(type) ? undefined : "in-order";
}
