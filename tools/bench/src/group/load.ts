/** The result of a load generator. */
export interface Figures {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
}

/** Runs clients that each make one call after another. The first tenth of the time is a warm-up, and is not measured. */
export async function load(
  clients: number,
  durationMs: number,
  call: (n: number) => Promise<unknown>,
): Promise<Figures> {
  const began = performance.now();
  const counted = began + durationMs / 10;
  const end = began + durationMs;
  const latencies: number[] = [];
  let next = 0;
  const client = async (): Promise<void> => {
    for (let now = performance.now(); now < end; ) {
      await call(next++);
      const done = performance.now();
      if (now >= counted && done <= end) latencies.push(done - now);
      now = done;
    }
  };
  await Promise.all(Array.from({ length: clients }, client));
  latencies.sort((a, b) => a - b);
  const at = (share: number): number =>
    latencies[Math.min(latencies.length - 1, Math.floor(latencies.length * share))] ?? Number.NaN;
  return {
    perSecond: latencies.length / ((end - counted) / 1000),
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    maxMs: at(1),
  };
}

/**
 * Resolves with the calls per second until the last call has ended. Unlike `load`, it counts every call, so it also suits rounds
 * that last only as long as a few calls.
 */
export async function rate(
  clients: number,
  durationMs: number,
  call: () => Promise<unknown>,
): Promise<number> {
  const began = performance.now();
  let done = 0;
  const client = async (): Promise<void> => {
    for (; performance.now() - began < durationMs; done++) await call();
  };
  await Promise.all(Array.from({ length: clients }, client));
  return (done * 1_000) / (performance.now() - began);
}
