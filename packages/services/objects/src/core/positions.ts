// After a restore or a recovery, an object uses the numbers of its lost broadcasts again.
import type { SubscribeOptions } from "../definition.ts";

/**
 * A restored or recovered store continues at a revision of 1,600 for each millisecond since 2026. So a record with a higher
 * revision than this was written after a restore. Any other store needs more than 600 billion writes to get here.
 */
export const restoredRevisionMin = 4e13;

/** Marks an `after` that is known to belong to the current history. */
export const isCurrentKey: unique symbol = Symbol.for("coterie.objects.current-position");

export interface PositionOptions extends SubscribeOptions {
  readonly [isCurrentKey]?: boolean;
}
