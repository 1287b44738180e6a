import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { deserialize, serialize } from "node:v8";

/** The result of `make`, cached in a file for later processes. */
export function kept<T>(file: string, make: () => T): T {
  if (!existsSync(file)) writeFileSync(file, serialize(make()));
  return deserialize(readFileSync(file)) as T;
}

/** Collects garbage from creating the input, so that it does not affect the measurement. */
export function clean(): void {
  globalThis.gc?.();
}

/** The time in milliseconds. */
export function elapsed(run: () => void): number {
  clean();
  const start = performance.now();
  run();
  return performance.now() - start;
}

/** The CPU time of the main thread, in milliseconds. */
export function cpuMs(run: () => void): number {
  clean();
  const before = process.threadCpuUsage();
  run();
  const { user, system } = process.threadCpuUsage(before);
  return (user + system) / 1_000;
}

/** The memory used by the result of `load`, on and outside the heap, in bytes. */
export async function memory(load: () => object): Promise<number> {
  const used = async (): Promise<number> => {
    // Buffers outside the heap are released between turns of the event loop.
    for (let i = 0; i < 6; i++) {
      globalThis.gc?.();
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  };
  const before = await used();
  const loaded = load();
  const after = await used();
  // Used again, so that it is not collected before the measurement.
  if (Object.keys(loaded).length < 0) throw new Error("the document is gone");
  return after - before;
}
