import type { SnapshotOrigin } from "./ordering-core.ts";

/** The history that a log belongs to. An index identifies a state only within one history. */
export type History = Omit<SnapshotOrigin, "hasState">;

const recoverySeparator = "; recovered in term ";

const differ = <Value>(one: Value | undefined, other: Value | undefined): boolean =>
  one !== undefined && other !== undefined && one !== other;

/**
 * How the history `there` relates to the history `here`: it is that of another group, is from before any recovery, has the
 * only recovery, or has another recovery. The terms of two recoveries do not order them, because the survivors may differ.
 * Only two different values prove a difference, because new members, and stored logs without a history, name none.
 */
export function compareHistories(
  here: History = {},
  there: History = {},
): "same" | "other" | "earlier" | "later" | "rival" {
  if (differ(here.groupId, there.groupId)) return "other";
  if (!differ(here.firstMembers, there.firstMembers)) return "same";
  const [ours, ourTerm] = here.firstMembers!.split(recoverySeparator);
  const [theirs, theirTerm] = there.firstMembers!.split(recoverySeparator);
  if (differ(ours || undefined, theirs || undefined)) return "other";
  if (ourTerm === undefined) return "later";
  return theirTerm === undefined ? "earlier" : "rival";
}

export function hasRecovery(history: History | undefined): boolean {
  return history?.firstMembers?.includes(recoverySeparator) === true;
}
