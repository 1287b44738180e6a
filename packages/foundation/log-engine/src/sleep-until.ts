import type { Clock } from "@coterie/host";

/** Resolves at this time on the clock. Rejects with the signal's reason as soon as the signal is aborted. */
export function sleepUntil(clock: Clock, at: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const abort = (): void => {
      cancel();
      reject(signal!.reason);
    };
    const cancel = clock.wake(at, () => {
      signal?.removeEventListener("abort", abort);
      resolve();
    });
    if (signal?.aborted) abort();
    else signal?.addEventListener("abort", abort, { once: true });
  });
}
