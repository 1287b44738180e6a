import type { Selection, Transaction } from "prosemirror-state";

/** Bounds the memory of a state that has no view. If a view skips more transactions at once, it returns to the text. */
const entriesMax = 4_096;

/** A transaction that led to an editor state. Entries link to the earlier ones until a binding takes them. */
export interface LogEntry {
  readonly transaction: Transaction;
  /** The selection before the transaction. */
  readonly selection: Selection;
  readonly count: number;
  previous: LogEntry | undefined;
  isTaken: boolean;
}

export function withEntry(
  last: LogEntry | undefined,
  transaction: Transaction,
  selection: Selection,
): LogEntry {
  const previous = last === undefined || last.isTaken || last.count >= entriesMax ? undefined : last;
  return { transaction, selection, count: (previous?.count ?? 0) + 1, previous, isTaken: false };
}

/** Returns the entries that were not taken yet, oldest first. So restoring an old state repeats no transaction. */
export function takeEntries(last: LogEntry | undefined): LogEntry[] {
  const entries: LogEntry[] = [];
  for (let entry = last; entry !== undefined && !entry.isTaken; entry = entry.previous) entries.push(entry);
  for (const entry of entries) {
    entry.isTaken = true;
    entry.previous = undefined;
  }
  return entries.reverse();
}
