import type { LeaderEffect, StrangerReason } from "../replication-state.ts";

export type StrangerEffect = Extract<LeaderEffect, { type: "stranger" }>;

/** A user's own protocol may ask for this effect without a `reason`. */
export function reasonOf(effect: StrangerEffect): StrangerReason | "ignored" | "stopped" {
  if (effect.oldCopy !== undefined) return effect.oldCopy;
  if (effect.reason !== undefined) return effect.reason;
  if (effect.divergedAt !== undefined) return "diverged";
  if (effect.isFromBeforeRecovery) return "before-recovery";
  if (effect.joins) return "joins";
  if (effect.wentBack) return "went-back";
  return effect.waits === undefined ? "lost-disk" : "unconfirmed";
}
