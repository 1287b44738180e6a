import { type Host, withHost } from "@coterie/node-kit";

/** A multiple of the intervals of heartbeats and of session renewals. */
const periodMs = 60_000;

/**
 * Moves the origin of a host's monotonic clock to a whole minute of the wall clock. Periodic timers fire at multiples of their
 * interval, so all nodes then send heartbeats and renew sessions together, and an idle node wakes up less often. If wall clocks
 * differ or jump, only this saving is lost.
 */
export function inStep(host: Host): Host {
  const { clock } = host;
  const shiftMs = (clock.wall() - clock.now()) % periodMs;
  return withHost(host, {
    clock: {
      now: () => clock.now() + shiftMs,
      wall: () => clock.wall(),
      wake(at, fn) {
        const now = clock.now();
        // The extra microsecond keeps rounding from calling `fn` before `at`. It must not turn a due wake-up into a timer of 1 ms.
        return clock.wake(at <= now + shiftMs ? Math.min(at - shiftMs, now) : at - shiftMs + 0.001, fn);
      },
    },
  });
}
