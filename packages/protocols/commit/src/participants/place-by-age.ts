import { isOlder, type TransactionId } from "../core/transaction-id.ts";

/** The index of the first younger transaction's request. */
export function placeByAge(
  queue: readonly { readonly owner: TransactionId }[],
  owner: TransactionId,
): number {
  let [low, high] = [0, queue.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isOlder(owner, queue[middle]!.owner)) high = middle;
    else low = middle + 1;
  }
  return low;
}
