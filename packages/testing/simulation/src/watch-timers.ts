import type { Cancel, Clock } from "@coterie/ports";

/** Returns a set that contains the timers that are set on this clock from now on, until they fire or are cancelled. */
export function watchTimers(clock: Clock): ReadonlySet<{ readonly at: number }> {
  const timers = new Set<{ readonly at: number }>();
  const original = clock.wake.bind(clock);
  const wake = (at: number, act: () => void): Cancel => {
    const timer = { at };
    if (Number.isFinite(at)) timers.add(timer);
    const cancel = original(at, () => {
      timers.delete(timer);
      act();
    });
    return () => {
      timers.delete(timer);
      cancel();
    };
  };
  Object.assign(clock, { wake });
  return timers;
}
