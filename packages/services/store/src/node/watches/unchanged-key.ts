import { CompactedError } from "../../errors.ts";

/** Reads one key at a revision, by default the latest. */
type Read = (revision: number | undefined) => Promise<{
  readonly revision: number;
  readonly entries: readonly { readonly revision: number }[];
}>;

/** No history has so many revisions, unless they have jumped after a restore or a recovery. */
export const jumpMin = 1e9;

/**
 * Finds a readable revision up to which a key has not changed since `after`. Undefined if the history no longer shows that.
 * It bisects, because a busy store compacts its oldest revision before a read arrives.
 */
export async function unchangedUntil(read: Read, after: number): Promise<number | undefined> {
  let [low, high] = [after + 1, Number.POSITIVE_INFINITY];
  for (let at: number | undefined; low <= high; at = low + Math.ceil((high - low) / 2)) {
    try {
      const { revision, entries } = await read(at);
      const changedAt = entries[0]?.revision ?? revision;
      if (revision <= after) return undefined;
      // A restore may have lost a later change that the reader has seen.
      if (changedAt < after && revision - after > jumpMin) return undefined;
      if (changedAt <= after) return revision;
      high = changedAt - 1;
    } catch (error) {
      if (!(error instanceof CompactedError) || at === undefined) throw error;
      low = at + 1;
    }
  }
  return undefined;
}
