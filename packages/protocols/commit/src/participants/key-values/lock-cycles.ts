import { isOlder, type TransactionId } from "../../core/transaction-id.ts";

/** Returns the transactions of a deadlock that includes `start`, if any. `blockersOf` returns what a transaction waits for. */
export function cycleThrough(
  start: TransactionId,
  blockersOf: (waiting: TransactionId) => Iterable<TransactionId>,
): readonly TransactionId[] | undefined {
  const seen = new Set<TransactionId>();
  const path: TransactionId[] = [];
  const search = (id: TransactionId): boolean => {
    if (id === start && path.length > 0) return true;
    if (seen.has(id)) return false;
    seen.add(id);
    path.push(id);
    for (const blocker of blockersOf(id)) if (search(blocker)) return true;
    path.pop();
    return false;
  };
  return search(start) ? path : undefined;
}

/** Returns the youngest transaction, which has the least work to lose. */
export function youngest(ids: readonly TransactionId[]): TransactionId {
  return ids.reduce((a, b) => (isOlder(a, b) ? b : a));
}
