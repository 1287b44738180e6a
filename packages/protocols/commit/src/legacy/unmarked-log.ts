// A coordinator's log of 1.x has a name and a time, but no `Identity`.
import type { Host } from "@coterie/host";
import { startOf, type TransactionId } from "../core/transaction-id.ts";
import type { Identity } from "../gen/commit.ts";

/** The log does not say whether it was written before or after an earlier restore. Only a copy that this start has found counts. */
export function identityAfterUpgrade(host: Host, name: string, createdAt: number, now: number): Identity {
  const { restoredAt = 0, epoch } = host;
  const known = restoredAt === epoch ? 0 : restoredAt;
  return { name, createdAt, restoredAt: known, acceptors: [], acceptorsChangedAt: 0, upgradedAt: now };
}

/** A coordinator of 1.x did not wait for its acceptors' logs. So for its transactions, unsure members count once all answer. */
export function isFromBeforeUpgrade(
  { upgradedAt }: Pick<Identity, "upgradedAt">,
  id: TransactionId,
): boolean {
  return startOf(id) < upgradedAt;
}
