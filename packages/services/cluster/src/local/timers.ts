import { systemClock } from "@coterie/node-kit";
import type { Cancel, Clock } from "@coterie/ports";

const background: Clock = systemClock({ keepAlive: false });

/** Calls `act` later, unless the process has ended by then. Sockets are read first, in case the process was busy. */
export function after(ms: number, act: () => void): Cancel {
  return background.wake(background.now() + ms, act);
}

/** Keeps the process running until the returned function is called. */
export function keepRunning(): Cancel {
  return systemClock().wake(Number.MAX_SAFE_INTEGER, () => {});
}
