import type { NodeId } from "@coterie/ports";
import { arbiterOf, type TransactionId } from "../transaction-id.ts";

/**
 * Returns the node's first leader number above `used`. Its index in the list gives its place in a round, as in all releases.
 * A quorum's list is sorted, but each node may have its own order of `acceptors`. So an acceptor uses only every n-th round,
 * and two acceptors with the same index use different rounds.
 */
export function leaderNumber(
  id: TransactionId,
  members: readonly NodeId[],
  node: NodeId,
  used: number,
): number {
  const [n, index] = [members.length, members.indexOf(node)];
  const sortedIndex = members.filter((member) => member < node).length;
  const first = 2 + index + n * ((sortedIndex - index + n) % n);
  const step = arbiterOf(id) === "acceptors" ? n * n : n;
  return first + step * Math.max(0, Math.floor((used - first) / step) + 1);
}
