// Folders up to format 8, which dropped tombstones without a horizon.
//
// Such a folder shows up to which date it may have dropped tombstones, but not that it has all values of that time: it may have
// been full, or its clock wrong. So that date becomes its horizon only under the usual conditions. Until then, it holds only
// against other converted folders whose last contact was earlier.

import type { RangeReplica } from "../core/storage/range-replica.ts";
import { defaultKeepDeletedMs } from "../core/storage/replica.ts";
import type { TableStatus } from "../gen/dht.ts";

export type Side = Pick<TableStatus, "conversion" | "oldMs">;

/** Converts a folder at its first opening. */
export function convertFolder(replica: RangeReplica): void {
  const { horizons, seenWallMs, discardedMs } = replica.state;
  if (horizons !== undefined || seenWallMs === 0) return;
  const keptMs = replica.keepsForRoom ? defaultKeepDeletedMs : replica.keptMs;
  const horizonMs = discardedMs ?? Math.max(0, Math.floor(seenWallMs - keptMs));
  // The margin allows for deletions during the last round.
  const contactMs = Math.max(0, Math.floor(seenWallMs - replica.options.repairIntervalMs));
  replica.updateState({
    horizons: { spans: [] },
    conversion: { horizonMs, contactMs },
    seenWallMs: 0,
    discardedMs: undefined,
  });
}

/**
 * The date up to which a peer may have dropped deletions that the holder's folder has missed, or 0. `horizonMs` is the peer's
 * horizon, and `isComplete` whether it has all values of the range.
 */
export function missedUntilMs(holder: Side, peer: Side, horizonMs: number, isComplete: boolean): number {
  const contactMs = holder.conversion?.contactMs;
  if (contactMs === undefined) return 0;
  const firstMs = Math.min(isComplete ? (peer.conversion?.horizonMs ?? 0) : 0, holder.oldMs, peer.oldMs);
  const untilMs = Math.max(horizonMs, firstMs);
  return contactMs < untilMs ? untilMs : 0;
}
