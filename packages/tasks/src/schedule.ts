import { type Cancel, type Clock, OptionError } from "@coterie/host";
import { CronDate, CronPattern } from "croner";

/** The wall clock is checked at least this often, because it may be adjusted while a schedule waits. */
const checkMs = 60_000;

/** A process that was suspended for longer skips the runs that it has missed, because other processes have started them. */
const lateMsMax = 60_000;

/** Calls `act` at the times of a cron pattern, with the scheduled time. Throws `OptionError`. */
export function schedule(
  clock: Clock,
  pattern: string,
  timeZone: string | undefined,
  act: (at: Date) => void,
): Cancel {
  const nextAfter = timesOf(pattern, timeZone);
  let cancel: Cancel = () => {};
  const next = (): Date | null => nextAfter(new Date(clock.wall()));
  const wait = (at: Date | null): void => {
    if (at === null) return;
    const leftMs = at.getTime() - clock.wall();
    cancel = clock.wake(clock.now() + Math.min(Math.max(leftMs, 1), checkMs), () => {
      const lateMs = clock.wall() - at.getTime();
      if (lateMs >= 0 && lateMs <= lateMsMax) act(at);
      wait(next());
    });
  };
  wait(next());
  return () => cancel();
}

/** Returns a function that finds the next time of a pattern after a date. `Cron` itself would read the process's clock. */
export function timesOf(pattern: string, timeZone: string | undefined): (date: Date) => Date | null {
  const options = timeZone === undefined ? {} : { timezone: timeZone };
  try {
    const times = new CronPattern(pattern, timeZone);
    const nextAfter = (date: Date): Date | null =>
      new CronDate(date, timeZone).increment(times, options, false)?.getDate() ?? null;
    // `Cron` checks the time zone only when it calculates a time.
    nextAfter(new Date(0));
    return nextAfter;
  } catch (cause) {
    throw new OptionError(
      `${JSON.stringify(pattern)} is not a valid schedule: ${(cause as Error).message} Use minute, hour, day, month and weekday, such as "0 8 * * 1-5".`,
      { cause },
    );
  }
}
