import type { Replicas } from "../sequence/replicas.ts";
import { NOTHING } from "./mark.ts";
import type { AppliedMark } from "./rich-units.ts";
import { compareMarks, type Interval, type MarkId } from "./runs.ts";

/** A range in which all characters have the same marks with a given name. */
export interface MarkLayer {
  readonly from: number;
  readonly to: number;
  /** Undefined if the range was never formatted. */
  readonly top: AppliedMark | undefined;
  readonly value: string;
  /** The value that will be in effect once the mark is undone. */
  readonly beneath: string;
}

/**
 * Splits `[from, to)` into ranges with the same marks. For each range, finds the value that is in effect, and the value that
 * would be in effect without the mark `made`.
 */
export function layersOf(
  intervals: readonly Interval[],
  from: number,
  to: number,
  made: MarkId,
  replicas: Replicas,
): MarkLayer[] {
  const within = ({ from: start, to: end }: Interval): number[] => [start, end];
  const borders = [from, to, ...intervals.flatMap(within).filter((at) => at > from && at < to)];
  const places = [...new Set(borders)].sort((a, b) => a - b);
  const ahead = intervals.toSorted((a, b) => b.from - a.from);
  let covering: Interval[] = [];
  return places.slice(1).map((end, at) => {
    const start = places[at]!;
    while (ahead.length > 0 && ahead.at(-1)!.from <= start) covering.push(ahead.pop()!);
    covering = covering.filter((one) => one.to >= end);
    const marks = covering.map(({ mark }) => mark).sort((a, b) => compareMarks(a, b, replicas));
    const older = marks.filter((mark) => compareMarks(mark, made, replicas) < 0);
    const top = marks.at(-1);
    return {
      from: start,
      to: end,
      top,
      value: top?.value ?? NOTHING,
      beneath: older.at(-1)?.value ?? NOTHING,
    };
  });
}
