// Tells a PostgreSQL participant, which may be on another node, that the transaction has taken advisory or table locks.
import { beforeVoteOf } from "./before-vote.ts";
import type { Perform } from "./participant.ts";
import { split, tokensOf } from "./sql-tokens.ts";

/** By transaction, which has one `BeforeVote` for all its sessions. */
const counts: WeakMap<object, number> = new WeakMap();

export function locksExplicitly(text: string): boolean {
  if (!/_advisory_|\bLOCK\b/i.test(text)) return false;
  const isLock = (token: unknown): boolean =>
    typeof token === "string" && /^pg_(?:try_)?advisory_(?:xact_)?lock/.test(token);
  return split(tokensOf(text, "postgres"), 0, ";").some(
    (tokens) => tokens[0] === "lock" || tokens.some(isLock),
  );
}

/** Call it for each query. Returns the field that counts the transaction's earlier queries with such a lock, if there are any. */
export function countExplicitLocks(perform: Perform, text: unknown): { explicitLocks?: number } {
  const transaction = beforeVoteOf(perform) ?? perform;
  const count = counts.get(transaction) ?? 0;
  if (typeof text === "string" && locksExplicitly(text)) counts.set(transaction, count + 1);
  return count > 0 ? { explicitLocks: count } : {};
}
