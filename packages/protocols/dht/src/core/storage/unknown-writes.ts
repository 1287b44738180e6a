import type { Entry } from "../../gen/dht.ts";
import { isEstimate, sinceOf } from "../../legacy/undated-values.ts";
import { deletionOf, isNewer, type Merge, stampOf } from "./entry.ts";
import { datedSiblingsIn, seenIn, siblingsIn } from "./siblings.ts";

/** What a table does with concurrent writes. */
export interface TableKind {
  /** Merges concurrent versions. Without it, the later write wins. */
  readonly merge?: Merge | undefined;
  /** Whether deletions are merged too. A deletion then only removes the values that its writer has seen. */
  readonly siblings?: boolean | undefined;
}

const never = Number.POSITIVE_INFINITY;

/**
 * The date of the earliest write in `entry` of which a replica shows no trace, or `Infinity` if there is none. `held` is the
 * replica's entry of that key. If this date is not after the replica's horizon, the write may have been deleted there.
 */
export function unknownSince(
  { merge, siblings }: TableKind,
  held: Entry | undefined,
  entry: Entry,
  trustsEstimates = false,
): number {
  if (entry.deleted) return never;
  if (siblings) {
    const seen = seenIn(siblingsIn(held));
    const unseen = datedSiblingsIn(entry).values.filter(
      ({ writer, number }) => number > (seen.get(writer) ?? 0),
    );
    return unseen.reduce((earliest, { wallMs }) => Math.min(earliest, wallMs!), never);
  }
  const since = merge ? sinceOf(entry) : stampOf(entry);
  if (held === undefined) return since.wallMs;
  if (!isNewer(since, deletionOf(held))) return never;
  if (held.deleted) return since.wallMs;
  // A replica that still has an earlier write has seen no deletion since then.
  const beginsLater = merge && sinceOf(held).wallMs > since.wallMs;
  return beginsLater && (trustsEstimates || !isEstimate(sinceOf(held))) ? since.wallMs : never;
}
