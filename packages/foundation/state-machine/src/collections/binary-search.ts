/**
 * The first number in `low` to `high - 1` for which `holds` is true, or `high` if there is none. `holds` must also be true for
 * all numbers after the first. O(log (high - low)).
 */
export function firstWhere(low: number, high: number, holds: (at: number) => boolean): number {
  let from = low;
  let to = high;
  while (from < to) {
    const middle = Math.floor((from + to) / 2);
    if (holds(middle)) to = middle;
    else from = middle + 1;
  }
  return from;
}
