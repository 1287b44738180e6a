import { firstIndex, getOrCreate } from "../collections.ts";
import type { Replicas } from "../sequence/replicas.ts";
import { type Attributes, NOTHING } from "./mark.ts";
import type { AppliedMark } from "./rich-units.ts";

/** Identifies a mark and determines its precedence. */
export type MarkId = Pick<AppliedMark, "time" | "replica" | "at">;

/** A mark and the visible range that it covers. */
export interface Interval {
  readonly from: number;
  readonly to: number;
  readonly mark: AppliedMark;
}

/** A range of characters with uniform formatting. */
export interface FormattedRange {
  readonly index: number;
  readonly length: number;
  readonly attributes: Attributes;
}

interface Edge {
  readonly at: number;
  readonly begins: boolean;
  readonly mark: AppliedMark;
}

/**
 * Splits `[from, to)` into ranges with uniform formatting. For each name, the latest mark that covers a character wins. O(m log
 * m) for m marks, if few of them cover the same character.
 */
export function runsOf(
  intervals: readonly Interval[],
  from: number,
  to: number,
  replicas: Replicas,
): FormattedRange[] {
  if (intervals.length === 0 && from < to) return [{ index: from, length: to - from, attributes: {} }];
  const values = new Map<string, string>();
  const runs: FormattedRange[] = [];
  let written: string | undefined;
  let at = from;
  const runTo = (end: number): void => {
    if (end <= at) return;
    const winners = [...values].sort(([a], [b]) => (a < b ? -1 : 1));
    const now = JSON.stringify(winners);
    const last = runs.at(-1);
    if (last && now === written) runs[runs.length - 1] = { ...last, length: last.length + end - at };
    else {
      const attributes = Object.fromEntries(winners.map(([name, value]) => [name, JSON.parse(value)]));
      runs.push({ index: at, length: end - at, attributes });
    }
    written = now;
    at = end;
  };
  eachWinner(intervals, from, to, replicas, (edge, name, winner) => {
    runTo(edge);
    if (winner === undefined || winner.value === NOTHING) values.delete(name);
    else values.set(name, winner.value);
  });
  runTo(to);
  return runs;
}

/** Visits the ends of the marks in `[from, to)` in order, each with the mark of its name that wins from there on. */
export function eachWinner(
  intervals: readonly Interval[],
  from: number,
  to: number,
  replicas: Replicas,
  visit: (at: number, name: string, winner: AppliedMark | undefined) => void,
): void {
  const edges: Edge[] = [];
  for (const { from: start, to: end, mark } of intervals) {
    if (Math.max(start, from) >= Math.min(end, to)) continue;
    edges.push({ at: Math.max(start, from), begins: true, mark }, { at: end, begins: false, mark });
  }
  edges.sort((a, b) => a.at - b.at);
  const covering = new Map<string, AppliedMark[]>();
  for (const { at, begins, mark } of edges) {
    if (at >= to) break;
    const marks = getOrCreate(covering, mark.name, () => []);
    const place = firstIndex(0, marks.length, (one) => compareMarks(marks[one]!, mark, replicas) >= 0);
    if (begins) marks.splice(place, 0, mark);
    else marks.splice(place, 1);
    visit(at, mark.name, marks.at(-1));
  }
}

/** The order in which marks win: the later mark wins; at equal times, the mark by the replica with the higher id. */
export function compareMarks(a: MarkId, b: MarkId, replicas: Replicas): number {
  return a.time - b.time || replicas.compare(a.replica, b.replica) || a.at - b.at;
}
