/** A clock that only `pass` moves. */
export function manualClock() {
  let now = 1_000_000;
  const timers = new Set();
  return {
    timers,
    now: () => now,
    wall: () => now,
    wake(at, run) {
      const timer = { at, run };
      timers.add(timer);
      return () => void timers.delete(timer);
    },
    pass(ms) {
      const end = now + ms;
      for (;;) {
        const [first] = [...timers].filter(({ at }) => at <= end).sort((a, b) => a.at - b.at);
        if (first === undefined) break;
        timers.delete(first);
        now = Math.max(now, first.at);
        first.run();
      }
      now = end;
    },
  };
}

/** Lets the promises settle that wait for no timer. */
export async function settled() {
  for (let turns = 0; turns < 30; turns++) await undefined;
}
