import { promiseHooks } from "node:v8";
import type { Clock } from "@coterie/host";

/**
 * Node runs a tick that a microtask has requested once the microtask queue is empty. The timer keeps a virtual clock from
 * moving on in the meantime.
 */
export function microtasksDone(clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    const cancel = clock.wake(clock.now(), resolve);
    queueMicrotask(() =>
      process.nextTick(() => {
        cancel();
        resolve();
      }),
    );
  });
}

/**
 * Calls `reject`, and marks the promises that fail as a result as handled. A workflow may await a branch only after other steps,
 * or never if it is cancelled. Node would end the process for that, and each replay would end another one.
 */
export async function rejectQuietly(clock: Clock, reject: () => void): Promise<void> {
  // The promises of other code settle first, so their rejections are still reported.
  await microtasksDone(clock);
  const settled: Promise<unknown>[] = [];
  const stop = promiseHooks.onSettled((promise) => settled.push(promise));
  try {
    reject();
    await microtasksDone(clock);
  } finally {
    stop();
  }
  for (const promise of settled) promise.catch(() => {});
}
