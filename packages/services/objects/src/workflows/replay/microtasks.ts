import * as v8 from "node:v8";
import type { Clock } from "@coterie/ports";

/**
 * Node runs a tick that a microtask has requested once the microtask queue is empty. The timer keeps a virtual clock from
 * moving on in the meantime. It must not end the wait, because a test clock may fire it between two microtasks.
 */
export function microtasksDone(clock: Clock): Promise<void> {
  return new Promise((resolve) => {
    const cancel = clock.wake(clock.now(), () => {});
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
  const stop = hasPromiseHooks() ? handleSettled() : ignoreUnhandled(clock);
  try {
    reject();
    await microtasksDone(clock);
  } finally {
    stop();
  }
}

/** Deno has no promise hooks, and those of Bun throw. */
const hasPromiseHooks = (): boolean => process.versions.bun === undefined && v8.promiseHooks !== undefined;

/** Marks the promises that settle before the returned function is called as handled. */
function handleSettled(): () => void {
  const settled: Promise<unknown>[] = [];
  const stop = v8.promiseHooks.onSettled((promise) => settled.push(promise));
  return () => {
    stop();
    for (const promise of settled) promise.catch(() => {});
  };
}

/** Keeps unhandled rejections from ending the process. They are reported at the end of the turn, so the listener outlasts it. */
function ignoreUnhandled(clock: Clock): () => void {
  const ignore = (): void => {};
  process.on("unhandledRejection", ignore);
  return () => void clock.wake(clock.now(), () => process.off("unhandledRejection", ignore));
}
