// What database participants tell their node about waiting transactions, so that it can break deadlocks across servers.
import type { TransactionId } from "../core/transaction-id.ts";
import type { Participant } from "./participant.ts";

/** Returns whether the transaction also uses another participant. Only then can it be part of such a deadlock. */
export type Spans = () => boolean;

/** One participant's view of a transaction. Field names are part of the wire format. */
export interface Waits {
  /** The transactions with several participants that wait for its locks or its connection. Empty strings are hidden ids. */
  readonly waiters: readonly TransactionId[];
  /** Some session waits for its locks. */
  readonly blocks?: boolean;
  readonly needsConnection?: boolean;
}

export interface ReportsWaits {
  /** The same object for all participants that share a pool. */
  readonly connections?: { readonly size: number };
  /** The transaction asks for a connection only once `admitted` has resolved. */
  perform(
    transaction: TransactionId,
    operation: unknown,
    spans?: Spans,
    admitted?: Promise<void>,
  ): Promise<unknown>;
  /** With `isOverdue`, the participant takes another connection if that of the transaction is busy. */
  reportWaits(transaction: TransactionId, isOverdue: boolean): Promise<Waits>;
}

export function reporterOf(participant: Participant | undefined): ReportsWaits | undefined {
  return participant && "reportWaits" in participant ? (participant as ReportsWaits) : undefined;
}

/** Names the transaction in a comment, which other processes see in the server's list of running statements. */
export function labeled(text: string, id: TransactionId): string {
  const label = `/* coterie ${id.replace(/[^\w.:-]/g, "")} */`;
  // A label at the end keeps the positions in error messages, but servers show only the start of a long statement.
  return text.length > 256 || text.includes(";") ? `${label} ${text}` : `${text}\n${label}`;
}

export function labelsIn(statements: readonly unknown[]): TransactionId[] {
  return statements.flatMap((text) => /\/\* coterie (\S+) \*\//.exec(String(text))?.[1] ?? []);
}
