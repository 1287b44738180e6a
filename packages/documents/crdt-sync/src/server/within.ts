import { type Clock, TimeoutError, type Wait, Waiting } from "@coterie/node-kit";

/** Waits for work that cannot be interrupted, by default without a time limit. If the caller gives up, the work continues. */
export async function within<T>(clock: Clock, wait: Wait, what: string, work: () => Promise<T>): Promise<T> {
  wait.signal?.throwIfAborted();
  const waiting = new Waiting<T>(clock);
  const timedOut = (_: number, ms: number): Error =>
    new TimeoutError(`${what} has not finished within ${ms} ms.`, { mayCommit: true });
  const result = waiting.wait(0, wait, wait.timeoutMs ?? Number.POSITIVE_INFINITY, { timedOut });
  work().then(
    (value) => waiting.answer(0, value),
    (error: Error) => waiting.refuse(0, error),
  );
  try {
    return await result;
  } finally {
    // Cancels the timer of the deadline, which would keep the process alive.
    waiting.refuseAll(() => new Error("No other caller waits."));
  }
}
