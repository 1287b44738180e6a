export const KEYS = 200_000;

/** Different keys, as flat strings: the first read of a concatenated string would include joining it. */
export const keys: readonly string[] = Array.from({ length: KEYS }, (_, i) =>
  Buffer.from(`user:${i}`).toString("latin1"),
);

export function nodeIds(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `node-${i}`);
}

/**
 * This thread's processor time. All measured code is synchronous, and time that a busy machine gives to other processes
 * must not count.
 */
function cpuMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1000;
}

/** Looks up the first `count` keys repeatedly for 60 ms. Returns the lookups per second of processor time. */
export function lookupsPerSecond(owner: (key: string) => unknown, count: number = KEYS): number {
  let found = 0;
  let asked = 0;
  const start = cpuMs();
  let spentMs = 0;
  // The kernel counts processor time in ticks, so a single pass would be too short.
  while (spentMs < 60) {
    for (let i = 0; i < count; i++) if (owner(keys[i]!) !== undefined) found++;
    asked += count;
    spentMs = cpuMs() - start;
  }
  if (found !== asked) throw new Error(`${asked - found} keys have no owner`);
  return (1000 * asked) / spentMs;
}

/** Repeats some work for 60 ms. Returns the processor time of one repetition. */
export function cpuMsEach(work: () => unknown): number {
  const start = cpuMs();
  let repetitions = 0;
  for (; cpuMs() - start < 60; repetitions++) work();
  return (cpuMs() - start) / repetitions;
}

/** The busiest node's keys, divided by the mean. */
export function peakLoad(owner: (key: string) => unknown, nodes: number): number {
  const counts = new Map<unknown, number>();
  for (const key of keys) counts.set(owner(key), (counts.get(owner(key)) ?? 0) + 1);
  return (Math.max(...counts.values()) * nodes) / KEYS;
}

export function median(values: readonly number[]): number {
  return [...values].sort((a, b) => a - b)[values.length >> 1]!;
}

export function elapsedMs(work: () => void): number {
  const start = performance.now();
  work();
  return performance.now() - start;
}
