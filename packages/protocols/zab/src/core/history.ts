import type { Log } from "@coterie/log-engine";
import type { History } from "../gen/zab.ts";

/**
 * The end of a member's history. Its epoch is the paper's current epoch, f.a: the epoch of the last leader whose history this
 * member has adopted. A leader's first transaction is its NEWLEADER. So a member has adopted a leader's history exactly when
 * its log contains that transaction. The history and the epoch become durable in one write.
 */
export function historyOf({ last }: Pick<Log, "last">): History {
  return { epoch: last.term, index: last.index };
}

/** Whether the first history is later than the second. Compares their epochs and then their lengths, like zxids. */
export function isAhead(one: History, other: History): boolean {
  return one.epoch === other.epoch ? one.index > other.index : one.epoch > other.epoch;
}
