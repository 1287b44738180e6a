import { setTimeout as sleep } from "node:timers/promises";

/** The limit for anything that must happen. */
export const limitMs = 1_000 * Number(process.env.WAIT_SECONDS ?? 180);
/** The limit for one request that the caller can repeat. */
export const requestMs = 3_000;

/** Ends `until` at once. */
export class Violation extends Error {}

/** Repeats `attempt` until it neither throws nor returns false. */
export async function until(what: string, attempt: () => unknown): Promise<void> {
  for (const end = performance.now() + limitMs; ; await sleep(200)) {
    let reason = "";
    try {
      if ((await attempt()) !== false) return;
    } catch (error) {
      if (error instanceof Violation) throw new Violation(`While waiting until ${what}: ${error.message}`);
      reason = ` The last attempt failed: ${(error as Error).message}`;
    }
    if (performance.now() > end) throw new Violation(`Timed out while waiting until ${what}.${reason}`);
  }
}

/** Repeats `check` for at least `ms`. */
export async function repeatFor(ms: number, check: () => Promise<unknown>): Promise<void> {
  const end = performance.now() + ms;
  do {
    await sleep(200);
    await check();
  } while (performance.now() < end);
}
