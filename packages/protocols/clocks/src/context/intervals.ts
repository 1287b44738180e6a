/** A set of counters as closed intervals: `[from, to, from, to, ...]`, ascending, disjoint and never adjacent. Immutable. */
export type Intervals = readonly number[];

/** Maximum number of gaps per replica in a context. To stay below it, request the missing events. */
export const gapsMax = 16_384;

export const noIntervals: Intervals = [];

/** Returns the interval from `from` to `to`; empty if `to < from`. */
export function interval(from: number, to: number): Intervals {
  return to < from ? noIntervals : [from, to];
}

/** Converts intervals in any order, which may touch and overlap, to a set. O(n log n). */
export function normalise(intervals: Intervals): Intervals {
  const pairs: [number, number][] = [];
  for (let i = 0; i < intervals.length; i += 2) pairs.push([intervals[i]!, intervals[i + 1]!]);
  pairs.sort(([a], [b]) => a - b);
  const result: number[] = [];
  for (const [from, to] of pairs) append(result, from, to);
  return result;
}

/** Appends an interval that does not begin before the last interval. */
function append(set: number[], from: number, to: number): void {
  const last = set.length - 1;
  // Compares `from - 1` instead of `to + 1`, because the highest counter has no safe successor.
  if (last > 0 && from - 1 <= set[last]!) set[last] = Math.max(set[last]!, to);
  else set.push(from, to);
}

/** Returns the index of the first interval that ends at `counter` or later. O(log n). */
function locate(set: Intervals, counter: number): number {
  let low = 0;
  let high = set.length >>> 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (set[middle * 2 + 1]! < counter) low = middle + 1;
    else high = middle;
  }
  return low * 2;
}

/** Whether `counter` is in the set. O(log n). */
export function includes(set: Intervals, counter: number): boolean {
  const at = locate(set, counter);
  return at < set.length && set[at]! <= counter;
}

export function countOf(set: Intervals): number {
  let count = 0;
  for (let i = 0; i < set.length; i += 2) count += set[i + 1]! - set[i]! + 1;
  return count;
}

/** Returns the number of counters in the set from `from` to `to`. O(log n + intervals in the range). */
export function countWithin(set: Intervals, from: number, to: number): number {
  let count = 0;
  for (let i = locate(set, from); i < set.length && set[i]! <= to; i += 2)
    count += Math.min(set[i + 1]!, to) - Math.max(set[i]!, from) + 1;
  return count;
}

/** Adds one counter. Returns the same set if it already contains it. O(n). */
export function insert(set: Intervals, counter: number): Intervals {
  const at = locate(set, counter);
  if (at < set.length && set[at]! <= counter) return set;
  const joinsLeft = at > 0 && set[at - 1] === counter - 1;
  const joinsRight = at < set.length && set[at] === counter + 1;
  const result = set.slice();
  if (joinsLeft && joinsRight) result.splice(at - 1, 2);
  else if (joinsLeft) result[at - 1] = counter;
  else if (joinsRight) result[at] = counter;
  else result.splice(at, 0, counter, counter);
  return result;
}

/** Returns the counters in a or b. O(n + m). */
export function union(a: Intervals, b: Intervals): Intervals {
  if (a.length === 0) return b;
  if (b.length === 0) return a;
  const result: number[] = [];
  let i = 0;
  let j = 0;
  while (i < a.length || j < b.length) {
    const takeA = j >= b.length || (i < a.length && a[i]! <= b[j]!);
    const from = takeA ? a[i++]! : b[j++]!;
    const to = takeA ? a[i++]! : b[j++]!;
    append(result, from, to);
  }
  return result;
}

/** Returns the counters in both a and b. O(n + m). */
export function intersect(a: Intervals, b: Intervals): Intervals {
  const result: number[] = [];
  let i = 0;
  let j = 0;
  while (i < a.length && j < b.length) {
    const from = Math.max(a[i]!, b[j]!);
    const to = Math.min(a[i + 1]!, b[j + 1]!);
    if (from <= to) result.push(from, to);
    if (a[i + 1]! < b[j + 1]!) i += 2;
    else j += 2;
  }
  return result;
}

/** Returns the counters in a but not in b. O(n + m). */
export function subtract(a: Intervals, b: Intervals): Intervals {
  const result: number[] = [];
  let j = 0;
  for (let i = 0; i < a.length; i += 2) {
    let from = a[i]!;
    const to = a[i + 1]!;
    while (j < b.length && b[j + 1]! < from) j += 2;
    for (let k = j; k < b.length && b[k]! <= to && from <= to; k += 2) {
      if (b[k]! > from) result.push(from, b[k]! - 1);
      from = b[k + 1]! + 1;
    }
    if (from <= to) result.push(from, to);
  }
  return result;
}
