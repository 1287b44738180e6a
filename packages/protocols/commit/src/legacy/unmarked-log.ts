// A coordinator's log of 1.x has a name and a time, but no `Identity`.
import type { Host } from "@coterie/node-kit";
import type { NodeId } from "@coterie/ports";
import { originOf, startOf, type TransactionId } from "../core/transaction-id.ts";
import type { Identity } from "../gen/commit.ts";

/** An id's serial number is this multiple of its coordinator's epoch, plus a count. */
const serialsPerStart = 2 ** 31;

/**
 * The log does not say whether it was written before or after the folder's last restore. So it counts as a copy, unless one of its
 * `transactions` shows that the node has coordinated with it since.
 */
export function identityAfterUpgrade(
  { id: node, restoredAt = 0 }: Host,
  { name, createdAt }: Pick<Identity, "name" | "createdAt">,
  transactions: readonly TransactionId[],
  acceptors: readonly NodeId[],
  now: number,
): Identity {
  const isLater = (id: TransactionId): boolean =>
    originOf(id)?.node === node && originOf(id)!.serial >= restoredAt * serialsPerStart;
  const known = transactions.some(isLater) ? restoredAt : 0;
  // 1.x did not store the node's roles, so they count as unchanged.
  const roles = { acceptors: [...acceptors], acceptorsChangedAt: 0, isUpgradedVoter: true };
  return { name, createdAt, restoredAt: known, upgradedAt: now, ...roles };
}

/** A coordinator of 1.x did not wait for its acceptors' logs. So for its transactions, unsure members count once all answer. */
export function isFromBeforeUpgrade(
  { upgradedAt }: Pick<Identity, "upgradedAt">,
  id: TransactionId,
): boolean {
  return startOf(id) < upgradedAt;
}
