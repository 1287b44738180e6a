import type { CompactionOptions } from "../../options.ts";
import { repeat } from "../../repeat.ts";
import type { Backend } from "../backend.ts";

/** The longest time between two compactions. */
const intervalMsMax = 300_000;

/** Compacts the history regularly while this member is the leader. */
export function compactRegularly({ api, host }: Backend, options: CompactionOptions): Disposable {
  const { clock } = host;
  const compact = async (revision: number): Promise<void> => {
    if (api.status().leader === host.id && revision > Math.max(1, api.compacted))
      await api.propose({ type: "compact", revision });
  };
  if ("revisions" in options)
    return repeat(clock, intervalMsMax, () => compact(api.revision - options.revisions));
  // Every member notes the revisions, because it may become the leader.
  const seen: { readonly at: number; readonly revision: number }[] = [];
  return repeat(clock, Math.min(intervalMsMax, Math.max(100, options.retentionMs / 10)), () => {
    seen.push({ at: clock.now(), revision: api.revision });
    const expired = seen.findLastIndex(({ at }) => at <= clock.now() - options.retentionMs);
    return compact(seen.splice(0, expired + 1).at(-1)?.revision ?? 0);
  });
}
