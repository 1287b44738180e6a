/** Recent starts, oldest first. Starts that are close together count as if all were at the time of the last one. */
export type Starts = readonly (readonly [at: number, count: number])[];

export interface Rate {
  readonly max: number;
  readonly windowMs: number;
}

const groupsPerWindow = 16;

export const recentOf = (starts: Starts, { windowMs }: Rate, now: number): Starts =>
  starts.filter(([at]) => at + windowMs > now);

/** The first time at which a start leaves at most `max` starts in any window. */
export function nextStartAt(starts: Starts, { max, windowMs }: Rate): number {
  let total = 0;
  for (const [at, count] of starts.toReversed()) {
    total += count;
    if (total >= max) return at + windowMs;
  }
  return 0;
}

export function withStart(starts: Starts, rate: Rate, now: number): Starts {
  if (rate.max === Number.POSITIVE_INFINITY) return [];
  const recent = recentOf(starts, rate, now);
  const groupOf = (at: number): number => Math.floor((at * groupsPerWindow) / rate.windowMs);
  const [at = 0, count = 0] = recent.at(-1) ?? [];
  return count > 0 && groupOf(at) >= groupOf(now)
    ? [...recent.slice(0, -1), [Math.max(at, now), count + 1]]
    : [...recent, [now, 1]];
}
