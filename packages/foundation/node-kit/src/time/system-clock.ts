import type { AllowUndefined } from "@coterie/options";
import type { Cancel, Clock } from "@coterie/ports";
import { withoutContext } from "#context";

/** Node fires a timer of more than 2^31 - 1 ms immediately. Longer waits use several timers of this length. */
const timerMsMax = 0x4000_0000;

/** The `now` of all system clocks. */
export const systemNow = (): number => performance.now();

export interface SystemClockOptions {
  /**
   * Whether a pending wake-up keeps the process running. Default: true, because a protocol that waits for its next deadline is
   * working even without an open socket. The caller of `wake` cancels the wake-up when it closes.
   */
  readonly keepAlive?: boolean;
}

/**
 * The clock of this machine.
 *
 * Between the timer of a wake-up and its callback, the event loop polls its sockets once, so messages that have already arrived
 * are delivered first. Otherwise a stalled loop would run a probe's timeout before it reads the response in the socket, and
 * every healthy peer would look dead.
 */
export function systemClock(options: AllowUndefined<SystemClockOptions> = {}): Clock {
  const keepAlive = options.keepAlive ?? true;
  return {
    now: systemNow,
    wall: () => Date.now(),
    wake(at, fn): Cancel {
      let timer: NodeJS.Timeout | undefined;
      let immediate: NodeJS.Immediate | undefined;
      const arm = (): void => {
        const left = at - systemNow();
        if (left > 0) {
          // Node rounds delays down, so a timer may fire early. It is then set again.
          timer = setTimeout(arm, Math.min(Math.ceil(left), timerMsMax));
          if (!keepAlive) timer.unref?.();
        } else if (globalThis.setImmediate === undefined) {
          // This is a browser.
          timer = setTimeout(fn);
        } else {
          // The event loop would sleep until its next event before it runs an immediate that is not referenced.
          immediate = globalThis.setImmediate(fn);
        }
      };
      // One wake-up often serves many callers.
      if (at < Infinity) withoutContext(arm);
      return () => {
        clearTimeout(timer);
        if (immediate) globalThis.clearImmediate(immediate);
      };
    },
  };
}
