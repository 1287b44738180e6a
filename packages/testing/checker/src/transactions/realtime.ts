import type { DependencyGraph } from "./graph.ts";
import type { Transaction } from "./transaction.ts";

type Times = Pick<Transaction<unknown>, "index" | "invokedAt" | "completedAt">;

/**
 * Calls `before(a, b)` for transactions where a ended before b began. Omits pairs that follow from others, so that the number
 * of pairs grows with n times the number of concurrent transactions, not with n squared. Transactions whose times touch count
 * as overlapping, unless they belong to one process. O(n log n) plus the number of pairs.
 */
export function forEachPrecedence(
  transactions: readonly Transaction<unknown>[],
  before: (a: number, b: number) => void,
): void {
  const events: { time: number; call: boolean; transaction: Transaction<unknown> }[] = [];
  for (const transaction of transactions) {
    events.push({ time: transaction.invokedAt, call: true, transaction });
    if (Number.isFinite(transaction.completedAt))
      events.push({ time: transaction.completedAt, call: false, transaction });
  }
  events.sort((a, b) => a.time - b.time || Number(b.call) - Number(a.call));

  // The ended transactions after which no other ended transaction began.
  let frontier: Times[] = [];
  for (const { call, transaction } of events) {
    if (call) for (const earlier of frontier) before(earlier.index, transaction.index);
    else {
      frontier = frontier.filter((earlier) => earlier.completedAt >= transaction.invokedAt);
      frontier.push(transaction);
    }
  }
  forEachTouching(transactions, before);
}

function forEachTouching(
  transactions: readonly Transaction<unknown>[],
  before: (a: number, b: number) => void,
): void {
  const latest = new Map<unknown, Times>();
  const inOrder = [...transactions].sort(
    (a, b) => a.invokedAt - b.invokedAt || a.completedAt - b.completedAt || a.index - b.index,
  );
  for (const transaction of inOrder) {
    const earlier = latest.get(transaction.process);
    if (earlier && earlier.completedAt === transaction.invokedAt) before(earlier.index, transaction.index);
    if (Number.isFinite(transaction.completedAt)) latest.set(transaction.process, transaction);
  }
}

export function addRealTime(graph: DependencyGraph, transactions: readonly Transaction<unknown>[]): void {
  const admitted = transactions.filter((transaction) => graph.has(transaction.index));
  forEachPrecedence(admitted, (from, to) => graph.add({ from, to, kind: "rt" }));
}
