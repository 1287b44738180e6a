import type { Clock } from "@coterie/host";

const warningsPerMinute = 10;

/** Limits the warnings about runs, because thousands of schedules may have the same problem. */
export function limitWarnings(clock: Clock, warn: (text: string) => void): (text: () => string) => void {
  let since = Number.NEGATIVE_INFINITY;
  let count = 0;
  return (text) => {
    if (clock.now() - since > 60_000) [since, count] = [clock.now(), 0];
    if (++count < warningsPerMinute) warn(text());
    else if (count === warningsPerMinute)
      warn(`${text()} Further warnings about schedules are left out for a minute.`);
  };
}
