// The decisions about a continuous backup, without I/O.
import type { BaseName, SegmentHeader } from "./layout.ts";

/** The base from which to restore the time `at`. `bases` are in the order of their names. */
export function baseFor(bases: readonly BaseName[], at: number): BaseName | undefined {
  return bases.findLast(({ time }) => time <= at);
}

/** What a cluster's record says about its continuous backup. */
export interface BackupRights {
  /** The latest processes of this cluster that may have written segments. */
  readonly writers?: readonly string[];
  /** The last segment of the backup from which this cluster was restored. */
  readonly restoredAfter?: { readonly run: string; readonly number: number };
}

/**
 * Whether a cluster may continue a chain: as its `owner`, or as the `heir` that was restored from it. A copy of a cluster has other
 * marks. A copy of whole disks has the same marks, but the record of only one of the two lists the last writer.
 */
export function roleIn(
  { number, header }: { readonly number: number; readonly header: SegmentHeader },
  { writers = [], restoredAfter }: BackupRights,
  marks: readonly string[],
): "owner" | "heir" | "stranger" {
  const isSameCluster = marks.length === 0 || marks.some((mark) => header.marks.includes(mark));
  if (isSameCluster && writers.includes(header.writer)) return "owner";
  return restoredAfter?.run === header.run.id && restoredAfter.number === number ? "heir" : "stranger";
}

/**
 * The number from which a cluster continues that is restored or recovered at this time: 100 for each millisecond since 2026. No cluster uses
 * ids or fencing tokens that fast, so this is beyond those of the lost cluster, and of earlier restores of the same backup.
 */
export const firstRevisionAt = (wallMs: number): number =>
  100 * Math.max(0, Math.floor(wallMs) - Date.UTC(2026, 0));
