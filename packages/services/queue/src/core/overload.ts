import type { Urgency } from "@coterie/state-machine";

const first: ReadonlySet<string> = new Set(["open", "renew", "settle", "acknowledge-late"]);
const newWork: ReadonlySet<string> = new Set(["put", "put-batch", "publish", "put-flows", "receive"]);

/** An overloaded group refuses only new messages. The other commands help to get rid of messages. */
export function urgencyOf({ type }: { readonly type: string }): Urgency | undefined {
  if (first.has(type)) return "first";
  return newWork.has(type) ? undefined : "in-order";
}
