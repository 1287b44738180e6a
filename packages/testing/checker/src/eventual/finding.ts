import { countJudged, type Judged } from "../history/judged.ts";
import type { History } from "../history/operation.ts";

/** A violation in an eventually consistent system. */
export interface Finding<Kind extends string = string> {
  readonly kind: Kind;
  /** Indexes of the operations that show the violation. */
  readonly operations: readonly number[];
  /** A description of what happened. */
  readonly story: string;
}

/** The result of a check of an eventually consistent system. */
export interface EventualReport<Kind extends string = string> {
  /** Whether there are no findings. Only meaningful if `judged.answers` is not 0 and there are no `judged.gaps`. */
  readonly ok: boolean;
  readonly findings: readonly Finding<Kind>[];
  /** The operations that were checked. */
  readonly judged: Judged;
}

/** Creates a report. `isCheckable` returns whether the check used the output of a completed operation. */
export function reportOf<Kind extends string>(
  check: string,
  findings: readonly Finding<Kind>[],
  history: History,
  isCheckable: (index: number) => boolean,
  gap?: string,
  warns = true,
): EventualReport<Kind> {
  const judged = countJudged(check, history, isCheckable, gap, warns);
  return { ok: findings.length === 0, findings, judged };
}

/** When an eventually consistent system has settled. */
export interface Settled {
  /**
   * The time at which writes have ended, faults have healed, and updates have propagated. Reads that start then or later must
   * see all writes that were acknowledged before they started. In the history's unit of time. Without it, the check cannot find
   * lost updates, and warns.
   */
  readonly settledAt?: number | undefined;
}

/** Options of `checkSet` and `checkCounter`. */
export interface EventualOptions extends Settled {
  /** Whether to warn about what the check could not find. Turn it off if you check many parts of a history. Default: true. */
  readonly warn?: boolean | undefined;
}

/** Whether a read must include a write that was acknowledged at `completedAt`. At equal times, only `settledAt` orders the two. */
export function mustSee(readAt: number, completedAt: number, settledAt: number): boolean {
  return readAt >= settledAt && (completedAt <= settledAt || completedAt < readAt);
}

/** Says why a check could not have found a lost update. */
export function lossGap(settledAt: number): string {
  return settledAt === Number.POSITIVE_INFINITY
    ? "for lost updates: set settledAt to the time from which reads must see all acknowledged writes"
    : `for lost updates: no read at or after settledAt (${settledAt}) had to include an acknowledged write`;
}
