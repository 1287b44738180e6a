import { type Clock, TimeoutError } from "@coterie/host";

/** Runs work with a time limit. Rejects at the limit even if the work ignores its signal. */
export async function withTimeLimit<Result>(
  clock: Clock,
  ms: number,
  work: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const late = new AbortController();
  const { promise, reject } = Promise.withResolvers<never>();
  const cancel = clock.wake(clock.now() + ms, () => {
    const error = new TimeoutError(`There was no answer within ${ms / 1_000} s.`, { mayCommit: true });
    reject(error);
    late.abort(error);
  });
  try {
    return await Promise.race([promise, work(late.signal)]);
  } finally {
    cancel();
  }
}
