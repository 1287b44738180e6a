/**
 * Moves positions from 0 to 1 apart, so that each is at least `gap` from the next. They must be in ascending order. If there are
 * too many for that, they get equal distances.
 */
export function apart(positions: readonly number[], gap: number): number[] {
  const last = positions.length - 1;
  const step = Math.min(gap, 1 / last);
  let lowest = 0;
  return positions.map((wanted, i) => {
    const position = Math.min(Math.max(wanted, lowest), 1 - (last - i) * step);
    lowest = position + step;
    return position;
  });
}
