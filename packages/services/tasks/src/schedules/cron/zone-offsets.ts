import { CronDate } from "croner";
import { dayMs } from "./plain-pattern.ts";

/** For each time zone, its offsets at the start of some days. Asking `Intl` takes 25 µs. */
const known: Map<string, Map<number, number>> = new Map();
const knownMax = 50_000;
let knownCount = 0;

/**
 * How far the clocks of a time zone are ahead of UTC at a time, in milliseconds. Undefined if they change within a day or two of
 * that time. Throws for an unknown time zone.
 */
export function steadyOffset(timeZone: string | undefined, time: number): number | undefined {
  const today = Math.floor(time / dayMs);
  const offset = offsetOn(timeZone, today - 1);
  for (let day = today; day <= today + 2; day++) if (offsetOn(timeZone, day) !== offset) return undefined;
  return offset;
}

function offsetOn(timeZone: string | undefined, day: number): number {
  if (timeZone === undefined) return lookUp(timeZone, day);
  let offset = known.get(timeZone)?.get(day);
  if (offset !== undefined) return offset;
  offset = lookUp(timeZone, day);
  if (++knownCount > knownMax) {
    known.clear();
    knownCount = 0;
  }
  known.set(timeZone, (known.get(timeZone) ?? new Map<number, number>()).set(day, offset));
  return offset;
}

function lookUp(timeZone: string | undefined, dayNumber: number): number {
  const { year, month, day, hour, minute, second } = new CronDate(new Date(dayNumber * dayMs), timeZone);
  return Date.UTC(year, month, day, hour, minute, second) - dayNumber * dayMs;
}
