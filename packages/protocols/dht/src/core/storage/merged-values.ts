// How the values of a table with `merge` meet deletions.
import type { Entry, Stamp } from "../../gen/dht.ts";
import { asEstimate, isEstimate, sinceOf } from "../../legacy/undated-values.ts";
import { deletionOf, isNewer, laterOf, type Merge, stampOf } from "./entry.ts";

/**
 * Merges the values that no deletion has removed. Any deletion removes the versions before it. But a replica that has missed it
 * may merge a later put into a deleted value. Only a confirmed deletion removes that too, because after a failed one, the put
 * may have been acknowledged in just this form.
 */
export function mergeUndeleted(
  mergeBytes: (later: Uint8Array, earlier: Uint8Array) => Uint8Array | undefined,
): Merge {
  return (later, earlier) => {
    const after = laterOf(deletionOf(later), deletionOf(earlier));
    const confirmed = laterOf(later.confirmed, earlier.confirmed);
    const remains = (entry: Entry): boolean =>
      !entry.deleted && isNewer(stampOf(entry), after) && !precedes(sinceOf(entry), confirmed);
    const [one, other] = [later, earlier].filter(remains);
    if (one === undefined) return { value: new Uint8Array(0), deleted: true, after, confirmed };
    const value = other ? mergeBytes(one.value, other.value) : one.value;
    return value && { value, deleted: false, after, confirmed, since: earliestIn(one, other ?? one) };
  };
}

export function precedes(since: Stamp, confirmed: Stamp | undefined): boolean {
  return confirmed !== undefined && (isEstimate(since) || !isNewer(since, confirmed));
}

function earliestIn(one: Entry, other: Entry): Stamp {
  const [first, second] = [sinceOf(one), sinceOf(other)];
  const earliest = isNewer(first, second) ? second : first;
  return isEstimate(first) || isEstimate(second) ? asEstimate(earliest) : earliest;
}
