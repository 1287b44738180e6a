import type { Clock } from "@coterie/ports";

/** Calls `act` repeatedly, with a pause of `ms` before each call. A call that fails is not reported: the next one follows. */
export function repeat(clock: Clock, ms: number, act: () => unknown): Disposable {
  let isStopped = false;
  const run = async (): Promise<void> => {
    try {
      await act();
    } catch {}
    if (!isStopped) cancel = clock.wake(clock.now() + ms, run);
  };
  let cancel = clock.wake(clock.now() + ms, run);
  return {
    [Symbol.dispose]() {
      isStopped = true;
      cancel();
    },
  };
}
