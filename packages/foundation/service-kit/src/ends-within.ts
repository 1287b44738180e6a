import type { Clock, Wait } from "@coterie/host";
import { ChangeWaiter } from "./change-waiter.ts";

/**
 * Waits until the work has ended, `timeoutMs` has passed, or the signal is aborted. Resolves with whether the work has ended.
 * Never throws, even if the work does.
 */
export async function endsWithin(clock: Clock, work: Promise<unknown>, wait: Wait): Promise<boolean> {
  const { signal, timeoutMs = Number.POSITIVE_INFINITY } = wait;
  const change = new ChangeWaiter(clock);
  const end = (): void => change.onChange();
  work.then(end, end);
  await change.next([signal], clock.now() + timeoutMs);
  return change.count > 0;
}
