import { scheduler } from "node:timers/promises";
import { seededRandom, systemClock, withoutContext } from "@coterie/node-kit";
import type { Clock } from "@coterie/ports";
import { Link, type LinkOptions } from "../client/link.ts";
import { isFakeTimer } from "./fake-timers.ts";

/** Calls leave at the end of their turn. That must also come while a test runner has replaced the timers. */
function clientClock(): Clock {
  const clock = systemClock({ keepAlive: false });
  return {
    ...clock,
    wake(at, fn) {
      if (!isFakeTimer(globalThis.setImmediate) || at > clock.now()) return clock.wake(at, fn);
      let isCancelled = false;
      // Test runners do not replace this function.
      void withoutContext(() => scheduler.yield().then(() => isCancelled || fn()));
      return () => {
        isCancelled = true;
      };
    },
  };
}

/** A link on this machine's clock. No timer and no socket keeps the process running, unless the link has work. */
export function systemLink(
  dial: LinkOptions["dial"],
  options: Pick<LinkOptions, "name" | "isLocal" | "token" | "addresses" | "warn" | "timeoutCode"> = {},
): Link {
  const timer = withoutContext(() => setInterval(() => {}, 2 ** 30).unref());
  const link = new Link({
    clock: clientClock(),
    random: seededRandom(crypto.randomUUID()),
    dial,
    ...options,
    keepAlive: (isNeeded) => void (isNeeded ? timer.ref() : timer.unref()),
  });
  link.stopped.addEventListener("abort", () => clearInterval(timer));
  return link;
}
