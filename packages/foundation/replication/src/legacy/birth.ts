// Reads the hard states and lists of first members that 1.x has stored.
import type { HardState, StoredFolder } from "../gen/leader.ts";

/** The id of all groups whose stored logs name none. */
export const earlierId = 1;

/** A single founder has added the id of its history to the list of first members. */
const idPattern = /; group (\d+)/;

export function withoutGroupId(firstMembers: string): string {
  return firstMembers.replace(idPattern, "");
}

/** The id of a single founder's history. Undefined for other groups. */
export function groupIdIn(firstMembers: string | undefined): number | undefined {
  if (firstMembers === undefined || firstMembers.includes(", ")) return undefined;
  return Number(idPattern.exec(firstMembers)?.[1] ?? earlierId);
}

/**
 * A folder that the other voters have confirmed is the original of its id. One from before there were marks counts as confirmed.
 * The mark is always `fresh`, so that a backup from before the upgrade never has the listed one. The result has an earlier
 * `restoredAt` if the folder was copied since.
 */
export function folderOfBirth({ term, birth, wasStopped }: HardState, fresh: StoredFolder): StoredFolder {
  const restoredAt = Math.min(birth?.restored ?? 0, fresh.restoredAt);
  const isConfirmed = (birth?.grown ?? term > 0) && !birth?.wentBack && !wasStopped;
  if (!isConfirmed) return { ...fresh, restoredAt, isCopy: birth?.wentBack === true };
  return { ...fresh, restoredAt, isOriginal: true };
}
