import type { Step } from "../sequence/events/changes.ts";

/** The ranges of inserted text after all steps have been applied. Steps in ascending or descending order take O(1) each. */
export function insertedRanges(steps: readonly Step<string>[]): [from: number, to: number][] {
  // The ranges before the last step, and in reverse order those after it, which still have to be moved by `shift`.
  const before: [number, number][] = [];
  const after: [number, number][] = [];
  let shift = 0;
  for (const { index, removed, inserted } of steps) {
    while ((before.at(-1)?.[1] ?? 0) > index) {
      const [from, to] = before.pop()!;
      after.push([from - shift, to - shift]);
    }
    const end = index + removed;
    while ((after.at(-1)?.[0] ?? Infinity) + shift < end) {
      const [from, to] = after.pop()!;
      if (from + shift < index) before.push([from + shift, Math.min(to + shift, index)]);
      if (to + shift > end) after.push([end - shift, to]);
    }
    shift += inserted.length - removed;
    if (inserted.length > 0) before.push([index, index + inserted.length]);
  }
  for (const [from, to] of after.reverse()) before.push([from + shift, to + shift]);
  return before;
}

/** Sorts ranges, and joins ranges that touch or overlap. */
export function union(ranges: readonly (readonly [number, number])[]): [number, number][] {
  const all: [number, number][] = [];
  for (const [from, to] of [...ranges].sort(([a], [b]) => a - b)) {
    const last = all.at(-1);
    if (last && from <= last[1]) last[1] = Math.max(last[1], to);
    else all.push([from, to]);
  }
  return all;
}

/** The parts of an interval, as [from, to], that none of some ranges covers. */
export function gapsIn(
  { from, to }: { readonly from: number; readonly to: number },
  ranges: readonly (readonly [index: number, length: number])[],
): [from: number, to: number][] {
  const gaps: [number, number][] = [];
  let at = from;
  for (const [index, length] of [...ranges.toSorted((a, b) => a[0] - b[0]), [to, 0] as const]) {
    if (at < Math.min(index, to)) gaps.push([at, Math.min(index, to)]);
    at = Math.max(at, index + length);
  }
  return gaps;
}
