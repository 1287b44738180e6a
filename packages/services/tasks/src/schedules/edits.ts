import { CronTimes } from "../schedule.ts";
import { type Declaration, zoneOf } from "./declaration.ts";
import { fingerprintOf } from "./identity.ts";
import type { Previous, ScheduleRecord } from "./record-kinds.ts";

/** An edited schedule without an `id` that a process still declares after this time is a schedule of its own. */
export const overlapMsMax = 3_600_000;
/** An edit keeps the ids of the old version for this long. Afterwards it uses its own, as release 0.3.0 does. */
const oldIdsMs = 600_000;
const missedMax = 100;

export function addSameJob(a: Declaration, b: Declaration): boolean {
  return a.key === b.key && fingerprintOf(a.input) === fingerprintOf(b.input);
}

/** What `next` takes over from the version that it replaces. That version has added its runs up to the time `done`. */
export function previousOf(old: ScheduleRecord, next: ScheduleRecord, done: number, wall: number): Previous {
  const { id, pattern } = old.declaration;
  const missed = next.declaration.addsLate
    ? missedRuns(old.declaration, next.declaration, done, next.at)
    : [];
  const until = wall + oldIdsMs;
  // Versions may take turns during a deployment. They all keep the ids of the first.
  const last = old.previous;
  const first = last?.before?.until === last?.until ? last?.before : last;
  const before = first && {
    ...first,
    missed: [],
    before: undefined,
    until: first.until > wall ? until : first.until,
  };
  return { identity: old.identity, id, pattern, missed, until, before };
}

/** The times that both versions have, and the old version's latest time unless the edit has postponed that run. */
function missedRuns(old: Declaration, next: Declaration, from: number, to: number): number[] {
  try {
    const oldTimes = new CronTimes(old.pattern, zoneOf(old));
    const newTimes = new CronTimes(next.pattern, zoneOf(next));
    const isPostponed = (at: number): boolean =>
      (newTimes.after(to) ?? Infinity) < (at + (oldTimes.after(at) ?? Infinity)) / 2;
    const all = oldTimes.between(from, to, missedMax);
    return all.filter((at) => newTimes.after(at - 1) === at || (at === all.at(-1) && !isPostponed(at)));
  } catch {
    // Another version of Node.js may know other time zones.
    return [];
  }
}
