import { type Content, epochIn } from "../content.ts";
import type { StoredUpdate } from "./browser-store.ts";

export interface EpochUpdate extends StoredUpdate {
  readonly epoch: number;
}

/** How often the content's history has been discarded. */
export function epochOf(content: Content): number {
  return epochIn(content) ?? 0;
}

/**
 * Sorts stored updates by epoch. A tab may go on writing in an epoch that another tab has left, and its updates can be applied
 * only before the next epoch begins.
 */
export function inEpochOrder(content: Content, updates: readonly StoredUpdate[]): EpochUpdate[] {
  let epoch = 0;
  const all = updates.map((found) => {
    epoch = epochIn(content, found.update) ?? epoch;
    return { ...found, epoch };
  });
  return all.sort((a, b) => a.epoch - b.epoch);
}
