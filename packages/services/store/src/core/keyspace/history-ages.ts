// How old the revisions in the history are. The leader measures this, and no result of a command depends on it.

/** All revisions up to this one have at least this age. */
interface Mark {
  readonly revision: number;
  readonly ageMs: number;
  /** The longest pause that only a wall clock has measured. It does not count, because that clock may have jumped. */
  readonly doubtMs: number;
}

/** Snapshots contain these field names. */
export interface HistoryAges {
  readonly keepMs: number;
  /** The latest wall-clock time of any update. So a clock that goes back and forward again adds no age. */
  readonly wall: number;
  /** The oldest first. */
  readonly marks: readonly Mark[];
}

/** The marks after a pause by the wall clock, and a time by a monotonic clock. */
export const agedMarks = (marks: readonly Mark[], pauseMs: number, measuredMs: number): Mark[] =>
  marks.map(({ revision, ageMs, doubtMs }) => ({
    revision,
    ageMs: ageMs + measuredMs + Math.min(pauseMs, doubtMs),
    doubtMs: Math.max(pauseMs, doubtMs),
  }));
