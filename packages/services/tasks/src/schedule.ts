import { type Cancel, type Clock, OptionError } from "@coterie/host";
import { ClockJumps } from "@coterie/service-kit";
import { Cron } from "croner";

/** The wall clock is checked at least this often, because it may be adjusted while a schedule waits. */
const checkMs = 60_000;
const doubtCheckMs = 250;

/**
 * Calls `act` at the times of a cron pattern, with the scheduled time. If several times have passed, because the process was
 * suspended or its clock was set forward, `act` gets only the first of them. Throws `OptionError`.
 */
export function schedule(
  clock: Clock,
  pattern: string,
  timeZone: string | undefined,
  act: (at: Date) => void,
  jumps: ClockJumps = new ClockJumps(clock),
): Cancel {
  const times = new CronTimes(pattern, timeZone);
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

/** The times of a cron pattern, in milliseconds since 1970. */
export class CronTimes {
  readonly #cron: Cron;

  /** Throws `OptionError`. */
  constructor(pattern: string, timeZone: string | undefined) {
    try {
      if (typeof pattern !== "string") throw new Error("It is not a string.");
      // With this rule, "30 2,14 * * *" also runs once on the nights when the clocks change.
      const zone = timeZone === undefined ? {} : { timezone: timeZone };
      this.#cron = new Cron(pattern, { ...zone, fixedTimeRule: "no-wildcard" });
      if (this.#cron.getOnce() !== null) throw new Error("For a single date, call add with the option at.");
      // Also checks the time zone.
      if (this.after(0) === undefined) throw new Error("No date matches it.");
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
    return this.#cron.nextRun(new Date(time))?.getTime();
  }

  /** The times after `from`, up to and including `to`. If there are more than `countMax`, returns the latest. */
  between(from: number, to: number, countMax: number): number[] {
    const times: number[] = [];
    for (let at = this.after(from); at !== undefined && at <= to; at = this.after(at))
      if (times.push(at) > countMax) {
        const nextSecond = new Date((Math.floor(to / 1_000) + 1) * 1_000);
        return this.#cron.previousRuns(countMax, nextSecond).map(Number).reverse();
      }
    return times;
  }
}
