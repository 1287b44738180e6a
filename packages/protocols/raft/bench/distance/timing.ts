import { median, turn } from "@coterie/bench";

export const mebibyte = 2 ** 20;

export function mebibytesPerSecond(mebibytes: number, began: number): number {
  return (1_000 * mebibytes) / (performance.now() - began);
}

/** The median time of a lone caller's calls, in a turn of at least 150 ms and three calls. */
export async function latencyMs(call: () => Promise<unknown>): Promise<number> {
  const times: number[] = [];
  for (const end = performance.now() + 150; times.length < 3 || performance.now() < end;) {
    const began = performance.now();
    await call();
    times.push(performance.now() - began);
  }
  return median(times);
}

/** Makes calls until their code is compiled. */
export async function warmUp(calls: Record<string, () => Promise<unknown>>): Promise<void> {
  for (const call of Object.values(calls)) await turn({ callers: 2, calls: 300 }, call);
}

/** Starts a write every 20 ms until one succeeds, because etcd does not repeat a write that it has forwarded to a dead leader. */
export async function firstSuccess(write: () => Promise<unknown>): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  let cause: unknown;
  const attempt = (): unknown =>
    write().then(resolve, (error) => {
      cause = error;
    });
  using _attempts = setInterval(attempt, 20);
  using _limit = setTimeout(() => reject(new Error("no write succeeded within 30 s", { cause })), 30_000);
  attempt();
  await promise;
}
