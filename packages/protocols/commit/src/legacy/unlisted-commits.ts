// In the log of decisions of 1.x, a command names no participants. Its commits keep their own sets, and their own rules.
import { deleteOldest } from "@coterie/node-kit";
import type { TransactionId } from "../core/transaction-id.ts";

export interface UnlistedCommits {
  /** Committed, but some participants may not know it yet. */
  readonly commits: Set<TransactionId>;
  /** Committed at all participants. Kept to answer late requests. */
  readonly followed: Set<TransactionId>;
}

const followedMax = 16_384;

/** `mayForget`: the command is of 1.x. Later commands forget none of these commits, because nothing would note the gap. */
export function endUnlisted(
  { commits, followed }: UnlistedCommits,
  ended: readonly TransactionId[],
  mayForget: boolean,
): void {
  for (const id of ended) if (commits.delete(id)) followed.add(id);
  while (mayForget && followed.size > followedMax) deleteOldest(followed);
}
