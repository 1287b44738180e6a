/// <reference lib="esnext.temporal" />
import { OptionError } from "@coterie/options";
import { Cron, CronPattern } from "croner";
import { nextPlain, type PlainPattern, parsePlain } from "./plain-pattern.ts";
import { steadyOffset } from "./zone-offsets.ts";

function isKnownZone(timeZone: string): boolean {
  try {
    new Intl.DateTimeFormat("en", { timeZone });
    return true;
  } catch {
    return false;
  }
}

/** All times from `from` up to the time before `next` are followed by `next`. */
interface Gap {
  readonly from: number;
  /** Infinite if the pattern has no further time. */
  readonly next: number;
}

interface Parsed {
  readonly cron: Cron;
  isValid: boolean;
  gap?: Gap;
}

/** A parsed pattern takes 165 KB, because it has a table of 10,000 years. So all schedules share the latest few. */
const parsed: Map<string, Parsed> = new Map();
const parsedMax = 16;
/** With this rule, "30 2,14 * * *" also runs once on the nights when the clocks change. */
const fixedTimeRule = "no-wildcard";
/** A pattern may have no further time, and the clocks never stop changing. */
const changesMax = 20;

function parse(pattern: string, timeZone: string | undefined): Parsed {
  const key = JSON.stringify([pattern, timeZone ?? [process.env.TZ]]);
  const zone = timeZone === undefined ? {} : { timezone: timeZone };
  const found = parsed.get(key) ?? {
    cron: new Cron(pattern, { ...zone, fixedTimeRule }),
    isValid: false,
  };
  parsed.delete(key);
  parsed.set(key, found);
  if (parsed.size > parsedMax) parsed.delete(parsed.keys().next().value!);
  return found;
}

let latestPlain: { readonly pattern: string; readonly plain: PlainPattern | undefined } | undefined;

function plainOf(pattern: string): PlainPattern | undefined {
  if (latestPlain?.pattern !== pattern) latestPlain = { pattern, plain: parsePlain(pattern) };
  return latestPlain.plain;
}

/** Croner has no times beyond the year 9999. */
const plainTimeMax = Date.UTC(9_000, 0);

/** Undefined if the pattern is not plain, or if the clocks change near either time. */
function plainAfter(pattern: string, timeZone: string | undefined, time: number): number | undefined {
  const plain = plainOf(pattern);
  const offset = plain && time >= 0 && time < plainTimeMax ? steadyOffset(timeZone, time) : undefined;
  if (offset === undefined) return undefined;
  const local = nextPlain(plain!, time + offset);
  const later = steadyOffset(timeZone, local - offset);
  return later !== undefined && steadyOffset(timeZone, local - later) === later ? local - later : undefined;
}

function cronerAfter(pattern: string, timeZone: string | undefined, time: number): number {
  const found = parse(pattern, timeZone);
  if (!(found.gap && found.gap.from <= time && time < found.gap.next)) {
    const next = found.cron.nextRun(new Date(time))?.getTime() ?? Number.POSITIVE_INFINITY;
    found.gap = { from: time, next: skippedRun(pattern, timeZone, time, next) ?? next };
  }
  return found.gap.next;
}

/** Croner leaves out a fixed time if the clocks skip it just before midnight. Returns such a change between two times. */
function skippedRun(
  pattern: string,
  timeZone: string | undefined,
  from: number,
  to: number,
): number | undefined {
  let before: Temporal.ZonedDateTime;
  try {
    before = new Temporal.ZonedDateTime(
      BigInt(Math.floor(from)) * 1_000_000n,
      timeZone ?? Temporal.Now.timeZoneId(),
    );
  } catch {
    // Only `Intl` knows old names such as "PST".
    return undefined;
  }
  for (let i = 0; i < changesMax; i++) {
    const change = before.getTimeZoneTransition("next");
    if (!change || change.epochMilliseconds >= to) break;
    const [oldOffset, newOffset] = [before.offsetNanoseconds / 1e6, change.offsetNanoseconds / 1e6];
    const at = change.epochMilliseconds;
    if (change.hour === 0 && newOffset > oldOffset) {
      const local = parse(pattern, "UTC").cron.nextRun(new Date(at + oldOffset - 1));
      if (
        local &&
        +local < at + newOffset &&
        new CronPattern(pattern, undefined, { fixedTimeRule }).isFixedTime
      )
        return at;
    }
    before = change;
  }
  return undefined;
}

/** The times of a cron pattern, in milliseconds since 1970. */
export class CronTimes {
  readonly #pattern: string;
  readonly #timeZone: string | undefined;
  /** The latest result, as a `Gap`. */
  #from: number = Number.POSITIVE_INFINITY;
  #next: number = Number.POSITIVE_INFINITY;

  /** Throws `OptionError`. */
  constructor(pattern: string, timeZone: string | undefined) {
    this.#pattern = pattern;
    this.#timeZone = timeZone;
    try {
      if (typeof pattern !== "string") throw new Error("It is not a string.");
      if (plainOf(pattern)) {
        // Checks the time zone.
        steadyOffset(timeZone, 0);
        return;
      }
      const found = parse(pattern, timeZone);
      if (found.cron.getOnce() !== null) throw new Error("For a single date, call add with the option at.");
      // Also checks the time zone.
      found.isValid ||= found.cron.nextRun(new Date(0)) !== null;
      if (!found.isValid) throw new Error("No date matches it.");
    } catch (cause) {
      if (timeZone !== undefined && !isKnownZone(timeZone))
        throw new OptionError(
          `The time zone ${JSON.stringify(timeZone)} is unknown. Set timeZone to an IANA name, such as "Europe/Berlin" or "UTC".`,
          { cause },
        );
      throw new OptionError(
        `${JSON.stringify(pattern)} is not a valid schedule: ${(cause as Error).message} Use minute, hour, day, month and weekday, such as "0 8 * * 1-5".`,
        { cause },
      );
    }
  }

  /** The first time after `time`; undefined if the pattern's last year is over. */
  after(time: number): number | undefined {
    if (!this.knows(time)) {
      const [pattern, timeZone] = [this.#pattern, this.#timeZone];
      this.#next = plainAfter(pattern, timeZone, time) ?? cronerAfter(pattern, timeZone, time);
      this.#from = time;
    }
    return this.#next < Number.POSITIVE_INFINITY ? this.#next : undefined;
  }

  /** Whether `after` has nothing to calculate for this time. */
  knows(time: number): boolean {
    return this.#from <= time && time < this.#next;
  }

  /** The times after `from`, up to and including `to`. If there are more than `countMax`, returns the latest. */
  between(from: number, to: number, countMax: number): number[] {
    const times: number[] = [];
    for (let at = this.after(from); at !== undefined && at <= to; at = this.after(at))
      if (times.push(at) > countMax) {
        const nextSecond = new Date((Math.floor(to / 1_000) + 1) * 1_000);
        const { cron } = parse(this.#pattern, this.#timeZone);
        return cron.previousRuns(countMax, nextSecond).map(Number).reverse();
      }
    return times;
  }
}
