import { type Cancel, type Clock, OptionError } from "@coterie/host";
import { ClockJumps } from "@coterie/service-kit";
import { Cron } from "croner";

/** The wall clock is checked at least this often, because it may be adjusted while a schedule waits. */
const checkMs = 60_000;
const doubtCheckMs = 250;

/**
 * Calls `act` at the times of a cron pattern, with the scheduled time. If several times have passed, because the process was
 * suspended or its clock was set forward, `act` gets only the first of them.
 */
export function schedule(
  clock: Clock,
  times: CronTimes,
  act: (at: Date) => void,
  jumps: ClockJumps = new ClockJumps(clock),
): Cancel {
  let cancel: Cancel = () => {};
  let last: number | undefined;
  const wake = (at: number, next: () => void): void => {
    cancel = clock.wake(at, next);
  };
  const wait = (now: number): void => {
    const at = times.after(now);
    if (at === undefined) return;
    const began = clock.now();
    const check = (): void => {
      if (jumps.isInDoubt()) return wake(clock.now() + doubtCheckMs, check);
      const later = clock.wall();
      // If the clock was set back, the corrected clock may have passed another time during the wait.
      const due = later >= at ? at : times.after(Math.ceil(later - (clock.now() - began)));
      wait(later);
      // A clock that was set back reaches the same time again.
      if (due === undefined || later < due || due === last) return;
      last = due;
      act(new Date(due));
    };
    const end = began + Math.min(at - now, checkMs);
    if (end - began <= ClockJumps.doubtMs) return wake(end, check);
    // With an earlier look, a jump that has already lasted long enough does not delay the run.
    wake(end - ClockJumps.doubtMs, () => {
      jumps.isInDoubt();
      wake(end, check);
    });
  };
  wait(clock.wall());
  return () => cancel();
}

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
  readonly next: number | undefined;
}

interface Parsed {
  readonly cron: Cron;
  isValid: boolean;
  gap?: Gap;
}

/** A parsed pattern takes 165 KB, because it has a table of 10,000 years. So all schedules share the latest few. */
const parsed: Map<string, Parsed> = new Map();
const parsedMax = 16;

function parse(pattern: string, timeZone: string | undefined): Parsed {
  const key = JSON.stringify([pattern, timeZone ?? [process.env.TZ]]);
  const zone = timeZone === undefined ? {} : { timezone: timeZone };
  // With this rule, "30 2,14 * * *" also runs once on the nights when the clocks change.
  const found = parsed.get(key) ?? {
    cron: new Cron(pattern, { ...zone, fixedTimeRule: "no-wildcard" }),
    isValid: false,
  };
  parsed.delete(key);
  parsed.set(key, found);
  if (parsed.size > parsedMax) parsed.delete(parsed.keys().next().value!);
  return found;
}

function isIn(gap: Gap | undefined, time: number): gap is Gap {
  return gap !== undefined && gap.from <= time && time < (gap.next ?? Number.POSITIVE_INFINITY);
}

/** The times of a cron pattern, in milliseconds since 1970. */
export class CronTimes {
  readonly #pattern: string;
  readonly #timeZone: string | undefined;
  /** The latest result. A waiting schedule asks for it again every minute. */
  #gap: Gap | undefined;

  /** Throws `OptionError`. */
  constructor(pattern: string, timeZone: string | undefined) {
    this.#pattern = pattern;
    this.#timeZone = timeZone;
    try {
      if (typeof pattern !== "string") throw new Error("It is not a string.");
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
    if (isIn(this.#gap, time)) return this.#gap.next;
    const found = parse(this.#pattern, this.#timeZone);
    if (!isIn(found.gap, time))
      found.gap = { from: time, next: found.cron.nextRun(new Date(time))?.getTime() };
    this.#gap = found.gap;
    return found.gap.next;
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
