import type { Hash } from "../merkle/hashes.ts";

/** How an entry was changed. */
export type Change =
  /** The entry was replaced by another entry. */
  | "edited"
  /** The entry was removed, and the later entries moved up. */
  | "deleted"
  /** The entry was added after the log had been signed. */
  | "inserted"
  /** The entry was moved from another index. */
  | "moved";

/** A difference between the recorded entries and the present entries. */
export interface Difference {
  readonly change: Change;
  /** Index in the recorded entries. For an inserted entry, the index of the recorded entry after it. */
  readonly at: number;
  /** The hash of the present entry; `undefined` for a deleted entry. */
  readonly found: string | undefined;
}

export const hashText = (hash: Hash): string => Buffer.from(hash).toString("latin1");

/** Counts how often each hash occurs, because entries may be equal. */
function countsOf(hashes: readonly string[]): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const hash of hashes) counts.set(hash, (counts.get(hash) ?? 0) + 1);
  return counts;
}

/** Compares leaf hashes to find the changes that lead from the recorded entries to the present entries. */
export function compareEntries(recorded: readonly string[], present: readonly string[]): Difference[] {
  const differences: Difference[] = [];
  const [before, now] = [countsOf(recorded), countsOf(present)];
  const isRarer = (hash: string, here: typeof now, there: typeof now): boolean =>
    (here.get(hash) ?? 0) < (there.get(hash) ?? 0);
  let [i, j] = [0, 0];
  while (i < recorded.length || j < present.length) {
    const [was, is] = [recorded[i], present[j]];
    let change: Change | undefined;
    if (is === undefined) change = "deleted";
    else if (was === undefined) change = "inserted";
    else if (was !== is) change = changeOf(isRarer(was, now, before), isRarer(is, before, now));
    if (change) differences.push({ change, at: i, found: change === "deleted" ? undefined : is });
    if (change !== "inserted") i++;
    if (change !== "deleted") j++;
  }
  return differences;
}

function changeOf(isGone: boolean, isNew: boolean): Change {
  if (isGone) return isNew ? "edited" : "deleted";
  return isNew ? "inserted" : "moved";
}
