import type { NodeId } from "@coterie/ports";
import { hashText } from "./member-list.ts";

/**
 * A 64-bit hash of a set of members, as 16 hex digits: equal on nodes that see the same members, in any order. Compare it across
 * the cluster, for example in metrics, to see whether views differ. O(n).
 */
export function fingerprint(ids: Iterable<NodeId>): string {
  let high = 0;
  let low = 0;
  for (const id of ids) {
    // A sum does not depend on the order of the members.
    high = (high + hashText(id, 0x9e3779b9)) >>> 0;
    low = (low + hashText(id, 0x85ebca6b)) >>> 0;
  }
  return high.toString(16).padStart(8, "0") + low.toString(16).padStart(8, "0");
}
