import { CronTimes } from "./cron/cron-times.ts";
import { type Declaration, type Times, zoneOf } from "./declaration.ts";
import { fingerprintOf } from "./identity.ts";
import type { Previous, ScheduleRecord, Stored } from "./records/record-kinds.ts";

/** If a process still declares a schedule this long after it has got an `id`, both fire. */
export const overlapMsMax = 3_600_000;
/** A schedule that has got or lost an `id` keeps the old ids of its runs for this long. */
const oldIdsMs = 600_000;
const missedMax = 100;

/** Schedules without an `id` that add the same job are siblings. They may be versions of one schedule. */
export const jobOf = ({ name, input, key }: Declaration): string => fingerprintOf([name, input, key]);
export const rankOf = ({ id, body }: Stored): number => body.rank ?? id;

export function areApart({ body: a }: Stored, { body: b }: Stored): boolean {
  return Boolean(a.beside?.includes(b.identity) || b.beside?.includes(a.identity) || !(a.beside || b.beside));
}

/** The siblings that have one run with `own` at this time, oldest first. Every process forms the same groups. */
export function sharing(own: Stored, others: readonly Stored[], at: number): Stored[] {
  const groups: Stored[][] = [];
  const due = others.filter(({ body }) => timeAfter(body.declaration, at - 1) === at);
  for (const one of [own, ...due].sort((a, b) => rankOf(a) - rankOf(b))) {
    const group = one.body.beside && groups.find((all) => !all.some((other) => areApart(one, other)));
    if (group) group.push(one);
    else groups.push([one]);
  }
  return groups.find((group) => group.includes(own))!;
}

/** Infinite if there is none. Not a number for a time zone that only another version of Node.js knows. */
export function timeAfter(times: Times, time: number): number {
  try {
    return new CronTimes(times.pattern, zoneOf(times)).after(time) ?? Infinity;
  } catch {
    return Number.NaN;
  }
}

/** What `next` takes over from the version that it replaces. That version has added its runs up to the time `done`. */
export function previousOf(old: ScheduleRecord, next: ScheduleRecord, done: number, wall: number): Previous {
  const { id, pattern } = old.declaration;
  const missed = missedRuns(old.declaration, next.declaration, done, next.at);
  const areSiblings = next.beside && id === undefined;
  return { identity: old.identity, id, pattern, missed, until: areSiblings ? 0 : wall + oldIdsMs };
}

/** The times that both versions have, and the old version's latest time unless the edit has postponed or dropped that run. */
function missedRuns(old: Declaration, next: Declaration, from: number, to: number): number[] {
  if (!(next.addsLate && timeAfter(old, from) <= to)) return [];
  const isOwed = (at: number, periodMs = timeAfter(old, at) - at): boolean =>
    timeAfter(next, to) >= at + periodMs / 2 && timeAfter(next, Math.max(0, at - periodMs)) <= to;
  const all = new CronTimes(old.pattern, zoneOf(old)).between(from, to, missedMax);
  return all.filter((at) => timeAfter(next, at - 1) === at || (at === all.at(-1) && isOwed(at)));
}
