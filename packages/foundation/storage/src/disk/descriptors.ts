import { setTimeout as sleep } from "node:timers/promises";
import { emitWarning } from "@coterie/options";

/** How long a call waits for a file descriptor. A longer shortage is a leak, which only a restart cures. */
const waitMsMax = 60_000;
const pauseMsMax = 100;

let hasWarned = false;

/** Whether the process or the whole system has no free file descriptor. */
export function lacksDescriptor(error: unknown): boolean {
  const { code } = error as NodeJS.ErrnoException;
  return code === "EMFILE" || code === "ENFILE";
}

/** Repeats a call that opens a file until it gets a descriptor. Unlike a failed write, such a failure has changed nothing. */
export async function withDescriptor<Result>(open: () => Promise<Result>): Promise<Result> {
  for (let waitedMs = 0; ;) {
    try {
      return await open();
    } catch (error) {
      if (!lacksDescriptor(error) || waitedMs >= waitMsMax) throw error;
    }
    if (!hasWarned)
      emitWarning(
        "this process has no free file descriptor, so some writes to disk wait. Raise the limit (ulimit -n), or accept fewer connections",
      );
    hasWarned = true;
    const pauseMs = Math.min(waitedMs + 1, pauseMsMax);
    await sleep(pauseMs);
    waitedMs += pauseMs;
  }
}
