// Waits in real time. A test in virtual time advances its clock or its world instead.
import { setTimeout as sleep } from "node:timers/promises";

/** Long enough for a busy machine, and shorter than AVA's timeout, which would not name the condition. */
const patienceMs = 180_000;

/** Resolves with whether the condition came true in time. */
export async function eventually(holds: () => unknown, timeoutMs: number = patienceMs): Promise<boolean> {
  const began = performance.now();
  while (!(await holds())) {
    if (performance.now() - began >= timeoutMs) return false;
    await sleep(10);
  }
  return true;
}

/** Waits until the condition is true. Rejects if the condition throws or the time runs out. */
export async function until(holds: () => unknown, timeoutMs: number = patienceMs): Promise<void> {
  if (!(await eventually(holds, timeoutMs))) throw new Error(`Still false after ${timeoutMs} ms: ${holds}`);
}
