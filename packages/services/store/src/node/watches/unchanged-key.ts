import { CompactedError } from "../../errors.ts";

/** Reads one key at a revision, by default the latest. */
type Read = (revision: number | undefined) => Promise<{
  readonly revision: number;
  readonly restoredAt?: number;
  readonly entries: readonly { readonly revision: number }[];
}>;

/**
 * Finds a readable revision up to which a key has not changed since `after`. Undefined if the history no longer shows that.
 * It bisects, because a busy store compacts its oldest revision before a read arrives.
 */
export async function unchangedUntil(read: Read, after: number): Promise<number | undefined> {
  let [low, high] = [after + 1, Number.POSITIVE_INFINITY];
  let restoredAt = 0;
  for (let at: number | undefined; low <= high; at = low + Math.ceil((high - low) / 2)) {
    try {
      const page = await read(at);
      const { revision, entries } = page;
      restoredAt = Math.max(restoredAt, page.restoredAt ?? 0);
      const changedAt = entries[0]?.revision ?? revision;
      if (revision <= after) return undefined;
      // A restore may have lost a later change that the reader has seen.
      if (changedAt < after && after < restoredAt) return undefined;
      if (changedAt <= after) return revision;
      high = changedAt - 1;
    } catch (error) {
      if (!(error instanceof CompactedError) || at === undefined) throw error;
      low = at + 1;
    }
  }
  return undefined;
}
