import { TimeoutError, within } from "@coterie/node-kit";
import type { Clock, Wait } from "@coterie/ports";

/** Runs a call of the server's API, unless its signal is already aborted. If the caller gives up, the work continues. */
export async function timedCall<T>(
  clock: Clock,
  wait: Wait,
  what: string,
  work: () => Promise<T>,
): Promise<T> {
  wait.signal?.throwIfAborted();
  const text = `${what} has not finished within ${wait.timeoutMs} ms.`;
  return within(clock, work(), wait, () => new TimeoutError(text, { mayCommit: true }));
}
