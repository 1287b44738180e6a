import { setTimeout as sleep } from "node:timers/promises";
import { busyMs } from "./processor-time.ts";

const sampleMs = 100;
/** The operating system counts in steps of 10 ms, and idle servers send heartbeats. */
const busyMsMax = 30;

/**
 * Waits until the machine is nearly idle, so that a contender does not pay for the compaction or garbage collection of the one
 * before it. Resolves with false if the machine is still busy after `timeoutMs`.
 */
export async function untilQuiet(timeoutMs: number): Promise<boolean> {
  for (let waitedMs = 0; waitedMs < timeoutMs; waitedMs += sampleMs) {
    const before = busyMs();
    await sleep(sampleMs);
    if (busyMs() - before <= busyMsMax) return true;
  }
  return false;
}
