import { type Death, type StoredDeath, storedLostReason } from "../../core/message.ts";

export const lostAttemptsMaxDefault = 5;

/** The reason after a lost attempt, as users see it. */
export const lostReason =
  "the attempt was lost: its process has crashed, was blocked for longer than its lease, or was disconnected";

export function shownReason(reason: string): string {
  return reason === storedLostReason ? lostReason : reason;
}

export function shownDeath(stored: StoredDeath | null): Death | undefined {
  if (!stored) return undefined;
  const { parent: _, owner: __, ...death } = stored;
  return { ...death, reason: shownReason(death.reason) };
}
